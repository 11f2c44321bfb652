using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security.Access;

/// <summary>
/// A dry-run authorizer. Allows everything and reports the operations that would be denied, so that ACLs can be completed before they are enforced.
/// </summary>
/// <param name="rules">The authorizer to evaluate.</param>
/// <param name="refused">Receives each would-be denial, for metrics.</param>
/// <param name="time">The clock for rate-limiting the log lines.</param>
/// <param name="logger">Logs would-be denials with their client.</param>
internal sealed class ObservingAuthorizer(IAuthorizer rules, Action<AclOperation, AclResource> refused, TimeProvider time, ILogger logger) : IAuthorizer
{
    /// <inheritdoc/>
    public bool HasRules => rules.HasRules;

    /// <inheritdoc/>
    public bool Allows(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name, OnDenial onRefusal = OnDenial.Fail)
    {
        if (rules.Allows(context, operation, resource, name, onRefusal)) return true;
        if (onRefusal == OnDenial.AskForOther) return false;
        if (onRefusal == OnDenial.Fail) Note(context, operation, resource, name);
        return true;
    }

    /// <inheritdoc/>
    public bool AllowsSome(IAuthorizableRequest context, AclOperation operation, AclResource resource)
    {
        if (!rules.AllowsSome(context, operation, resource)) Note(context, operation, resource, "");
        return true;
    }

    private void Note(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name)
    {
        refused(operation, resource);
        var told = context.Client.DenialLog ??= new DenialLogLimiter(time);
        if (told.IsNews(context.Api, operation, resource, name, out _))
            Log.WouldRefuse(logger, context.Client.Principal, operation, resource, name.Length == 0 ? "" : $" '{LoggedId.Of(name)}'", context.Client);
    }
}

using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Observability;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Security.Access;

/// <summary>Allows everything, and tells what another authorizer would refuse: so that rules can be completed before they are in force.</summary>
/// <param name="rules">The other one.</param>
/// <param name="refused">Told each operation and resource that would have been refused, for metrics.</param>
/// <param name="time">Says when to tell a client's again.</param>
/// <param name="logger">Told the same, with the client.</param>
internal sealed class ObservingAuthorizer(IAuthorizer rules, Action<AclOperation, AclResource> refused, TimeProvider time, ILogger logger) : IAuthorizer
{
    /// <inheritdoc/>
    public bool HasRules => rules.HasRules;

    /// <inheritdoc/>
    public bool Allows(RequestContext context, AclOperation operation, AclResource resource, string name, OnRefusal onRefusal = OnRefusal.Fail)
    {
        if (rules.Allows(context, operation, resource, name, onRefusal)) return true;
        if (onRefusal == OnRefusal.AskForOther) return false;
        if (onRefusal == OnRefusal.Fail) Note(context, operation, resource, name);
        return true;
    }

    /// <inheritdoc/>
    public bool AllowsSome(RequestContext context, AclOperation operation, AclResource resource)
    {
        if (!rules.AllowsSome(context, operation, resource)) Note(context, operation, resource, "");
        return true;
    }

    private void Note(RequestContext context, AclOperation operation, AclResource resource, string name)
    {
        refused(operation, resource);
        var told = context.Client.ToldRefusals ??= new ToldRefusals(time);
        if (told.IsNews(context.Api, operation, resource, name, out _))
            Log.WouldRefuse(logger, context.Client.Principal, operation, resource, name.Length == 0 ? "" : $" '{LoggedId.Of(name)}'", context.Client);
    }
}

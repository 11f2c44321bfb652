using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security.Authorization;

/// <summary>
/// A dry-run authorizer. Allows everything and reports the operations that would be denied, so that ACLs can be
/// completed before they are enforced.
/// </summary>
/// <param name="inner">The authorizer to evaluate.</param>
/// <param name="countDenial">Receives each would-be denial, for metrics.</param>
/// <param name="time">The clock for rate-limiting the log lines.</param>
/// <param name="logger">Logs would-be denials with their client.</param>
internal sealed class ObservingAuthorizer(
    IAuthorizer inner,
    Action<AclOperation, AclResource> countDenial,
    TimeProvider time,
    ILogger logger
) : IAuthorizer
{
    public bool HasAcls => inner.HasAcls;

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    )
    {
        if (inner.Allows(context, operation, resource, name, onDenial))
            return true;
        if (onDenial == OnDenial.TryAlternative)
            return false;
        if (onDenial == OnDenial.Fail)
            ReportDenial(context, operation, resource, name);
        return true;
    }

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource)
    {
        if (!inner.AllowsAny(context, operation, resource))
            ReportDenial(context, operation, resource, "");
        return true;
    }

    private void ReportDenial(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name)
    {
        countDenial(operation, resource);
        var limiter = context.Client.DenialLog ??= new DenialLogLimiter(time);
        if (limiter.ShouldLog((context.Api, context.Route), operation, resource, name, out _))
            Log.WouldRefuse(
                logger,
                context.Client.Principal,
                operation,
                resource,
                name.Length == 0 ? "" : $" '{LoggedId.Of(name)}'",
                context.Client
            );
    }
}

using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>Wraps an authorizer and audits its denials.</summary>
internal sealed class AuditingAuthorizer(IAuthorizer inner, AuditTrail audit) : IAuthorizer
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
        var isAllowed = inner.Allows(context, operation, resource, name, onDenial);
        if (!isAllowed && onDenial == OnDenial.Fail)
            audit.Denied(context, operation, resource, name);
        return isAllowed;
    }

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource)
    {
        var isAllowed = inner.AllowsAny(context, operation, resource);
        if (!isAllowed)
            audit.Denied(context, operation, resource, "");
        return isAllowed;
    }
}

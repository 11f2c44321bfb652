using RaftLog.Protocol;

namespace RaftLog.Server.Security.Audit;

/// <summary>Wraps an authorizer and audits its denials.</summary>
internal sealed class AuditingAuthorizer(IAuthorizer rules, AuditTrail audit) : IAuthorizer
{
    /// <inheritdoc/>
    public bool HasRules => rules.HasRules;

    /// <inheritdoc/>
    public bool Allows(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name, OnDenial onRefusal = OnDenial.Fail)
    {
        var isAllowed = rules.Allows(context, operation, resource, name, onRefusal);
        if (!isAllowed && onRefusal == OnDenial.Fail) audit.Refused(context, operation, resource, name);
        return isAllowed;
    }

    /// <inheritdoc/>
    public bool AllowsSome(IAuthorizableRequest context, AclOperation operation, AclResource resource)
    {
        var isAllowed = rules.AllowsSome(context, operation, resource);
        if (!isAllowed) audit.Refused(context, operation, resource, "");
        return isAllowed;
    }
}

using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>The authorizer used when ACLs are disabled.</summary>
internal sealed class AllowAll : IAuthorizer
{
    public bool HasAcls => false;

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial
    ) => true;

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) => true;
}

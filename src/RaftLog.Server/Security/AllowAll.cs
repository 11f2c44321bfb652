using RaftLog.Protocol;

namespace RaftLog.Server.Security;

/// <summary>The authorizer used when ACLs are disabled.</summary>
internal sealed class AllowAll : IAuthorizer
{
    /// <inheritdoc/>
    public bool HasRules => false;

    /// <inheritdoc/>
    public bool Allows(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name, OnDenial onRefusal) => true;

    /// <inheritdoc/>
    public bool AllowsSome(IAuthorizableRequest context, AclOperation operation, AclResource resource) => true;
}

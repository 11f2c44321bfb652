using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>Authorizes client operations. Called on any thread; must not block.</summary>
internal interface IAuthorizer
{
    /// <summary>The name of the one cluster resource, as in Kafka.</summary>
    const string ClusterName = StandardAcl.ClusterName;

    /// <summary>True when ACLs are enabled. Otherwise the ACL APIs return SECURITY_DISABLED.</summary>
    bool HasAcls { get; }

    bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    );

    /// <summary>True if the client may perform the operation on at least one resource of this type.</summary>
    bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource);
}

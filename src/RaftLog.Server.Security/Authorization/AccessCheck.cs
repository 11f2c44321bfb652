using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>A permission: an operation on a kind of resource.</summary>
/// <param name="Resource">The resource type.</param>
internal readonly record struct AccessCheck(AclOperation Operation, AclResource Resource)
{
    internal static AccessCheck OnTopic(AclOperation operation) => new(operation, AclResource.Topic);

    internal static AccessCheck OnGroup(AclOperation operation) => new(operation, AclResource.Group);

    internal static AccessCheck OnCluster(AclOperation operation) => new(operation, AclResource.Cluster);

    internal static AccessCheck OnTransactionalId(AclOperation operation) =>
        new(operation, AclResource.TransactionalId);
}

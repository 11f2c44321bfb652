using RaftLog.Protocol;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Security;

/// <summary>The authorized-operations fields of Metadata and its kin: bit n stands for the operation numbered n (KP-26).</summary>
internal static class AuthorizedOperations
{
    /// <summary>What the field holds when nobody asked.</summary>
    internal const int NotAsked = int.MinValue;

    private static readonly AclOperation[] OfTopics =
    [
        AclOperation.Read, AclOperation.Write, AclOperation.Create, AclOperation.Delete, AclOperation.Alter, AclOperation.Describe,
        AclOperation.DescribeConfigs, AclOperation.AlterConfigs,
    ];

    private static readonly AclOperation[] OfCluster =
    [
        AclOperation.Create, AclOperation.Alter, AclOperation.Describe, AclOperation.ClusterAction, AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs, AclOperation.IdempotentWrite,
    ];

    private static readonly AclOperation[] OfGroups =
    [
        AclOperation.Read, AclOperation.Describe, AclOperation.Delete, AclOperation.DescribeConfigs, AclOperation.AlterConfigs,
    ];

    /// <summary>What the client may do to a topic.</summary>
    internal static int OnTopic(IAuthorizer authorizer, RequestContext context, string topic) =>
        Collect(authorizer, context, OfTopics, AclResource.Topic, topic);

    /// <summary>What the client may do to a group.</summary>
    internal static int OnGroup(IAuthorizer authorizer, RequestContext context, string groupId) =>
        Collect(authorizer, context, OfGroups, AclResource.Group, groupId);

    /// <summary>What the client may do to the cluster. As in Kafka, nothing is reported without Describe on the cluster.</summary>
    internal static int OnCluster(IAuthorizer authorizer, RequestContext context) =>
        authorizer.Allows(context, AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName, OnRefusal.LeaveOut)
            ? Collect(authorizer, context, OfCluster, AclResource.Cluster, IAuthorizer.ClusterName)
            : 0;

    private static int Collect(
        IAuthorizer authorizer, RequestContext context, AclOperation[] operations, AclResource resource, string name)
    {
        var bits = 0;
        foreach (var operation in operations)
        {
            if (authorizer.Allows(context, operation, resource, name, OnRefusal.LeaveOut)) bits |= 1 << (int)operation;
        }

        return bits;
    }
}

using RaftLog.Admin.Planning;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>
/// Computes the authorized-operations fields of Metadata and similar responses. Bit n represents operation code n
/// (KP-26).
/// </summary>
internal static class AuthorizedOperations
{
    internal static int OnTopic(IAuthorizer authorizer, IAuthorizableRequest context, string topic) =>
        Collect(authorizer, context, AclResource.Topic, topic);

    internal static int OnGroup(IAuthorizer authorizer, IAuthorizableRequest context, string groupId) =>
        Collect(authorizer, context, AclResource.Group, groupId);

    /// <summary>
    /// Returns the client's authorized operations on the cluster. As in Kafka, none are reported without Describe on
    /// the cluster.
    /// </summary>
    internal static int OnCluster(IAuthorizer authorizer, IAuthorizableRequest context) =>
        authorizer.Allows(context, AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName, OnDenial.Omit)
            ? Collect(authorizer, context, AclResource.Cluster, IAuthorizer.ClusterName)
            : 0;

    private static int Collect(IAuthorizer authorizer, IAuthorizableRequest context, AclResource resource, string name)
    {
        var bits = 0;
        foreach (var operation in AccessRules.Operations[resource])
        {
            // Kafka does not report Delete on the cluster, although DeleteTopics honours it.
            if ((resource, operation) is (_, AclOperation.All) or (AclResource.Cluster, AclOperation.Delete))
                continue;
            if (authorizer.Allows(context, operation, resource, name, OnDenial.Omit))
                bits |= 1 << (int)operation;
        }

        return bits;
    }
}

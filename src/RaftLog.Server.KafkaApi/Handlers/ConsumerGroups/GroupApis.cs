using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>The API table entries served by group coordinators.</summary>
/// <remarks>
/// All use <c>RequestOrder.Concurrent</c>, because the coordinator's queue already preserves arrival order.
/// </remarks>
internal static class GroupApis
{
    /// <summary>Returns the API table entries for the handlers in this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var groups = services.Groups;
        return
        [
            Row(
                ApiKey.OffsetCommit,
                new OffsetCommitHandler(authorizer, cluster, groups),
                OnGroup(Read),
                OnTopic(Read)
            ),
            Row(
                ApiKey.OffsetFetch,
                new OffsetFetchHandler(authorizer, cluster, groups),
                OnGroup(Describe),
                OnTopic(Describe)
            ),
            Row(
                ApiKey.FindCoordinator,
                new FindCoordinatorHandler(
                    authorizer,
                    cluster,
                    services.Leadership,
                    groups,
                    services.Transactions,
                    services.Time,
                    services.Logger
                ),
                OnGroup(Describe),
                new AccessCheck(Describe, AclResource.TransactionalId)
            ),
            Row(ApiKey.JoinGroup, new JoinGroupHandler(authorizer, groups), OnGroup(Read)),
            Row(ApiKey.Heartbeat, new HeartbeatHandler(authorizer, groups), OnGroup(Read)),
            Row(ApiKey.LeaveGroup, new LeaveGroupHandler(authorizer, groups), OnGroup(Read)),
            Row(ApiKey.SyncGroup, new SyncGroupHandler(authorizer, groups), OnGroup(Read)),
            Row(ApiKey.DescribeGroups, new DescribeGroupsHandler(authorizer, groups), OnGroup(Describe)),
            Row(
                ApiKey.ListGroups,
                new ListGroupsHandler(authorizer, groups),
                new AccessCheck(Describe, AclResource.Cluster),
                OnGroup(Describe)
            ),
            Row(
                ApiKey.TxnOffsetCommit,
                new TxnOffsetCommitHandler(authorizer, cluster, groups, services.Transactions),
                new(Write, AclResource.TransactionalId),
                OnGroup(Read),
                OnTopic(Read)
            ),
            Row(
                ApiKey.DeleteGroups,
                new DeleteGroupsHandler(authorizer, groups, services.Shares, services.Logger),
                OnGroup(Delete)
            ),
            Row(
                ApiKey.OffsetDelete,
                new OffsetDeleteHandler(authorizer, cluster, groups),
                OnGroup(Delete),
                OnTopic(Read)
            ),
            Row(
                ApiKey.ConsumerGroupHeartbeat,
                new ConsumerGroupHeartbeatHandler(authorizer, cluster, groups, services.Patterns, services.Logger),
                OnGroup(Read),
                OnTopic(Describe)
            ),
            Row(
                ApiKey.ConsumerGroupDescribe,
                new ConsumerGroupDescribeHandler(authorizer, groups),
                OnGroup(Describe),
                OnTopic(Describe)
            ),
        ];
    }

    private static AccessCheck OnGroup(AclOperation operation) => new(operation, AclResource.Group);

    private static AccessCheck OnTopic(AclOperation operation) => new(operation, AclResource.Topic);

    private static ServedApi Row(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);
}

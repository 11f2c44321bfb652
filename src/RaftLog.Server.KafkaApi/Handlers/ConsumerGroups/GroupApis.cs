using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.KafkaApi.Requests.ServedApi;
using static RaftLog.Server.Security.Authorization.AccessCheck;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>The API table entries served by group coordinators.</summary>
/// <remarks>
/// All use <c>RequestOrder.Concurrent</c>, because the coordinator's queue already preserves arrival order.
/// </remarks>
internal static class GroupApis
{
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var groups = services.Groups;
        return
        [
            Concurrent(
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
                OnTransactionalId(Describe)
            ),
            Concurrent(ApiKey.JoinGroup, new JoinGroupHandler(authorizer, groups), OnGroup(Read)),
            Concurrent(ApiKey.Heartbeat, new HeartbeatHandler(authorizer, groups), OnGroup(Read)),
            Concurrent(ApiKey.LeaveGroup, new LeaveGroupHandler(authorizer, groups), OnGroup(Read)),
            Concurrent(ApiKey.SyncGroup, new SyncGroupHandler(authorizer, groups), OnGroup(Read)),
            Concurrent(ApiKey.DescribeGroups, new DescribeGroupsHandler(authorizer, groups), OnGroup(Describe)),
            Concurrent(
                ApiKey.ListGroups,
                new ListGroupsHandler(authorizer, groups),
                OnCluster(Describe),
                OnGroup(Describe)
            ),
            Concurrent(
                ApiKey.DeleteGroups,
                new DeleteGroupsHandler(authorizer, groups, services.Shares, services.Logger),
                OnGroup(Delete)
            ),
            Concurrent(
                ApiKey.ConsumerGroupHeartbeat,
                new ConsumerGroupHeartbeatHandler(authorizer, cluster, groups, services.Patterns, services.Logger),
                OnGroup(Read),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.ConsumerGroupDescribe,
                new ConsumerGroupDescribeHandler(authorizer, groups),
                OnGroup(Describe),
                OnTopic(Describe)
            ),
            .. Offsets(services),
        ];
    }

    private static ServedApi[] Offsets(HandlerServices services)
    {
        var (authorizer, cluster, groups) = (services.Authorizer, services.Cluster, services.Groups);
        return
        [
            Concurrent(
                ApiKey.OffsetCommit,
                new OffsetCommitHandler(authorizer, cluster, groups),
                OnGroup(Read),
                OnTopic(Read)
            ),
            Concurrent(
                ApiKey.OffsetFetch,
                new OffsetFetchForwarder(
                    new OffsetFetchHandler(authorizer, cluster, groups, new(services.LeaderOffsets, services.Time)),
                    cluster,
                    services.Leadership,
                    groups,
                    services.Peers,
                    services.Time,
                    services.Logger
                ),
                OnGroup(Describe),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.TxnOffsetCommit,
                new TxnOffsetCommitHandler(authorizer, cluster, groups, services.Transactions),
                OnTransactionalId(Write),
                OnGroup(Read),
                OnTopic(Read)
            ),
            Concurrent(
                ApiKey.OffsetDelete,
                new OffsetDeleteHandler(authorizer, cluster, groups),
                OnGroup(Delete),
                OnTopic(Read)
            ),
        ];
    }
}

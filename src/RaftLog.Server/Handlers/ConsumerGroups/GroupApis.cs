using RaftLog.Protocol;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>The API table entries served by group coordinators.</summary>
/// <remarks>All are concurrent, because the coordinator's queue already preserves arrival order.</remarks>
internal static class GroupApis
{
    /// <summary>One row per API of this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services) =>
    [
        Row(ApiKey.OffsetCommit, new OffsetCommitHandler(services), OnGroup(Read), OnTopic(Read)),
        Row(ApiKey.OffsetFetch, new OffsetFetchHandler(services), OnGroup(Describe), OnTopic(Describe)),
        Row(ApiKey.FindCoordinator, new FindCoordinatorHandler(services), OnGroup(Describe), new AccessCheck(Describe, AclResource.TransactionalId)),
        Row(ApiKey.JoinGroup, new JoinGroupHandler(services), OnGroup(Read)),
        Row(ApiKey.Heartbeat, new HeartbeatHandler(services), OnGroup(Read)),
        Row(ApiKey.LeaveGroup, new LeaveGroupHandler(services), OnGroup(Read)),
        Row(ApiKey.SyncGroup, new SyncGroupHandler(services), OnGroup(Read)),
        Row(ApiKey.DescribeGroups, new DescribeGroupsHandler(services), OnGroup(Describe)),
        Row(ApiKey.ListGroups, new ListGroupsHandler(services), new AccessCheck(Describe, AclResource.Cluster), OnGroup(Describe)),
        Row(ApiKey.TxnOffsetCommit, new TxnOffsetCommitHandler(services), new(Write, AclResource.TransactionalId), OnGroup(Read), OnTopic(Read)),
        Row(ApiKey.DeleteGroups, new DeleteGroupsHandler(services), OnGroup(Delete)),
        Row(ApiKey.OffsetDelete, new OffsetDeleteHandler(services), OnGroup(Delete), OnTopic(Read)),
        Row(ApiKey.ConsumerGroupHeartbeat, new ConsumerGroupHeartbeatHandler(services), OnGroup(Read), OnTopic(Describe)),
        Row(ApiKey.ConsumerGroupDescribe, new ConsumerGroupDescribeHandler(services), OnGroup(Describe), OnTopic(Describe)),
    ];

    private static AccessCheck OnGroup(AclOperation operation) => new(operation, AclResource.Group);

    private static AccessCheck OnTopic(AclOperation operation) => new(operation, AclResource.Topic);

    private static ServedApi Row(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);
}

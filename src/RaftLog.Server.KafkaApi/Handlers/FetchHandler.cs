using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Fetch (key 1), versions 4-16.</summary>
/// <remarks>
/// v7 adds sessions (KIP-227); v9 adds the leader epoch; v11 adds the rack; v12 is flexible and adds diverging epochs;
/// v13 adds topic ids; v16 adds leader hints (KIP-951). <see cref="ReplicaSelector"/> routes a client with a rack to a
/// follower (KIP-392). Divergences from Kafka: a response never ends with a partial batch, and is smaller than the
/// client allows while memory is short. Fetches with a replica_id of 0 and above are rejected, because replication does
/// not use this API and a client must not pose as a replica.
/// </remarks>
internal sealed class FetchHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    FetchOptions options,
    TimeProvider time,
    FetchDependencies operationDependencies
) : RequestHandler<FetchRequest, FetchResponse>
{
    private readonly FetchOptions _options = options;
    private readonly TimeProvider _time = time;
    private readonly FetchSessionCache _sessions = new(options, time, operationDependencies.Random);
    private readonly ReplicaSelector _selector = new(cluster, time);

    protected override void Handle(RequestContext context, FetchRequest request)
    {
        var plan = _sessions.Plan(request, context.Version, context.Client);
        if (plan.Error != ErrorCode.None)
        {
            context.RecordError(plan.Error);
            context.Respond(new FetchResponse { ErrorCode = plan.Error });
            return;
        }

        var replicaId = context.Version >= 15 ? request.ReplicaState.ReplicaId : request.ReplicaId;
        var image = cluster.Image;
        if (plan.Session is { } session)
        {
            // Leadership checks and diagnostics need every partition, too.
            if (
                !session.IsStillResolved(image, context.Client)
                || replicaId >= 0
                || cluster.IsStale
                || operationDependencies.Taps.AreOpen
            )
                session.Idle.WakeAll();
            plan.ActivateWoken();
        }

        Resolve(context, image, plan.Targets, replicaId >= 0);
        if (request.RackId.Length > 0)
            _selector.Route(image, context.Client, request.RackId, plan.Targets);
        StaleMetadata.CheckLeaderships(cluster, plan.Targets);
        new FetchOperation(operationDependencies, _sessions, context, request, plan, image.Acls).Start();
    }

    protected override FetchResponse BuildErrorResponse(
        RequestContext context,
        FetchRequest request,
        ErrorCode error
    ) =>
        FetchResponseBuilder.Failed(
            new FetchSessionCache(_options with { SessionsMax = 0 }, _time, operationDependencies.Random).Plan(
                Sessionless(request),
                context.Version
            ),
            error
        );

    private static FetchRequest Sessionless(FetchRequest request)
    {
        request.SessionId = 0;
        request.SessionEpoch = -1;
        return request;
    }

    private void Resolve(RequestContext context, MetadataImage image, List<FetchTarget> targets, bool hasReplicaId)
    {
        (string Name, Guid Id)? last = null;
        (TopicImage? Topic, ErrorCode Error) found = (null, ErrorCode.TopicAuthorizationFailed);
        foreach (var target in targets)
        {
            // A topic's partitions are usually adjacent, so it is looked up and authorized once.
            var query = target.Query;
            if (!hasReplicaId && last != (query.TopicName, query.TopicId))
                (last, found) = ((query.TopicName, query.TopicId), FindTopic(context, image, query));
            var group =
                found.Topic is { } topic && (uint)query.Partition < (uint)topic.Partitions.Length
                    ? topic.GroupOf(query.Partition)
                    : (RaftGroupId?)null;
            Partition? partition = null;
            var error =
                found.Error != ErrorCode.None ? found.Error
                : group is not { } id ? ErrorCode.UnknownTopicOrPartition
                : partitions.TryGet(id, out partition) ? ErrorCode.None
                : ErrorCode.NotLeaderOrFollower;
            target.Resolve(found.Topic?.Name, group, partition, error);
        }
    }

    private (TopicImage?, ErrorCode) FindTopic(RequestContext context, MetadataImage image, in FetchQuery query)
    {
        var isById = context.Version >= 13;
        var isKnown = isById
            ? image.TryGetTopic(query.TopicId, out var topic)
            : image.TryGetTopic(query.TopicName, out topic);
        if (isById && !isKnown)
            return (null, ErrorCode.UnknownTopicId);
        if (!authorizer.AllowsTopic(context, AclOperation.Read, topic?.Name ?? query.TopicName))
            return (topic, ErrorCode.TopicAuthorizationFailed);
        return (topic, isKnown ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition);
    }
}

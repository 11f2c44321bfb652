using RaftLog.Coordination.Metadata;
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
/// follower (KIP-392). Divergences from Kafka: a response never ends with a partial batch, and holds at most 2 MiB of
/// records unless one batch is larger. Fetches with a replica_id of 0 and above are rejected, because replication does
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
    private readonly FetchSessionCache _sessions = new(options, time);
    private readonly ReplicaSelector _selector = new(cluster, time);

    /// <summary>Open fetch sessions.</summary>
    internal int Sessions => _sessions.Count;

    /// <inheritdoc/>
    protected override void Handle(RequestContext context, FetchRequest request)
    {
        var plan = _sessions.Plan(request, context.Version);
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
            plan.Targets.AddRange(session.ActivateWoken());
        }

        foreach (var target in plan.Targets)
            Resolve(context, image, target, replicaId >= 0);
        if (request.RackId.Length > 0)
            _selector.Route(image, context.Client, request.RackId, plan.Targets);
        StaleMetadata.CheckLeaderships(cluster, plan.Targets);
        new FetchOperation(operationDependencies, _sessions, context, request, plan, image.Acls).Start();
    }

    /// <inheritdoc/>
    protected override FetchResponse BuildErrorResponse(
        RequestContext context,
        FetchRequest request,
        ErrorCode error
    ) =>
        FetchResponseBuilder.Failed(
            new FetchSessionCache(_options with { SessionsMax = 0 }, _time).Plan(Sessionless(request), context.Version),
            error
        );

    private static FetchRequest Sessionless(FetchRequest request)
    {
        request.SessionId = 0;
        request.SessionEpoch = -1;
        return request;
    }

    private void Resolve(RequestContext context, MetadataImage image, FetchTarget target, bool hasReplicaId)
    {
        var error = Find(context, image, target.Query, hasReplicaId, out var topic, out var partition);
        var exists = error is ErrorCode.None or ErrorCode.NotLeaderOrFollower;
        // topic is not null when exists is true.
        target.Resolve(topic?.Name, exists ? topic!.GroupOf(target.Query.Partition) : null, partition, error);
    }

    private ErrorCode Find(
        RequestContext context,
        MetadataImage image,
        in FetchQuery query,
        bool hasReplicaId,
        out TopicImage? topic,
        out Partition? partition
    )
    {
        partition = null;
        topic = null;
        if (hasReplicaId)
            return ErrorCode.TopicAuthorizationFailed;
        var isById = context.Version >= 13;
        var isKnown = isById
            ? image.TryGetTopic(query.TopicId, out topic)
            : image.TryGetTopic(query.TopicName, out topic);
        if (isById && !isKnown)
            return ErrorCode.UnknownTopicId;
        if (!authorizer.AllowsTopic(context, AclOperation.Read, topic?.Name ?? query.TopicName))
            return ErrorCode.TopicAuthorizationFailed;
        // topic is not null when isKnown is true.
        if (!isKnown || (uint)query.Partition >= (uint)topic!.Partitions.Length)
            return ErrorCode.UnknownTopicOrPartition;
        return partitions.TryGet(topic.GroupOf(query.Partition), out partition)
            ? ErrorCode.None
            : ErrorCode.NotLeaderOrFollower;
    }
}

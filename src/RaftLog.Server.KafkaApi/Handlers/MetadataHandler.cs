using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Metadata (key 3), versions 0-13.</summary>
/// <remarks>
/// Returns the brokers on the request's listener, and topics with their leaders and epochs. The advertised controller
/// is a broker that clients can reach, since any broker forwards requests to the real controller. v1 adds the
/// controller; v4 adds the auto-creation flag; v7 adds the leader epoch; v8 adds authorized operations; v9 is flexible;
/// v10 adds topic ids; v12 adds lookup by id. The request waits for auto-creation, so the first response already lists
/// the partitions. If that takes longer than <see cref="CreationTimeout"/>, it returns UNKNOWN_TOPIC_OR_PARTITION, as
/// Kafka always does, and the client retries.
/// </remarks>
internal sealed class MetadataHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    Leadership leadership,
    ClientQuotas quotas,
    AuditTrail? audit,
    TimeProvider time,
    ILogger logger
) : DeferredResponseHandler<MetadataRequest, MetadataResponse>(logger)
{
    /// <summary>
    /// The maximum number of partitions that one request auto-creates. Further topics are reported as unknown, and are
    /// created when the client retries.
    /// </summary>
    private const int CreatedPartitionsMax = 1000;

    /// <summary>A response with more partitions takes milliseconds, and is not built on the socket thread.</summary>
    private const int InlinePartitionsMax = 2000;

    /// <summary>librdkafka 2.10 introduced both this version and the forgetting of unlisted brokers.</summary>
    private const short ForgetsBrokersFromVersion = 13;

    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(5);

    protected override Task<Func<MetadataResponse>> PrepareAsync(RequestContext context, MetadataRequest request)
    {
        var rejections = new Dictionary<string, ErrorCode>(StringComparer.Ordinal);
        var missing = TopicsToCreate(context, request, rejections);
        if (missing.Count > 0)
            return CreateAsync(context, request, missing, rejections);
        var build = () => BuildResponse(context, request, rejections);
        return CountPartitions(context, request) > InlinePartitionsMax ? OnThreadPool(build) : Task.FromResult(build);

        static async Task<Func<MetadataResponse>> OnThreadPool(Func<MetadataResponse> build)
        {
            await Task.Yield();
            return build;
        }
    }

    protected override MetadataResponse BuildErrorResponse(
        RequestContext context,
        MetadataRequest request,
        ErrorCode error
    )
    {
        var response = NewResponse(context, request, cluster.Image);
        if (context.Version >= 13)
            response.ErrorCode = error;
        foreach (var topic in request.Topics ?? [])
            response.Topics.Add(Failed(context, topic.Name, topic.TopicId, error));
        return response;
    }

    private static bool AsksForAll(RequestContext context, MetadataRequest request) =>
        request.Topics is null || (context.Version == 0 && request.Topics.Count == 0);

    private int CountPartitions(RequestContext context, MetadataRequest request)
    {
        var image = cluster.Image;
        var topics = AsksForAll(context, request) ? image.TopicsByName.Values : (request.Topics ?? []).Select(Find);

        // Stop counting at the limit: a cluster may have tens of thousands of topics.
        return topics.Take(InlinePartitionsMax + 1).Sum(static topic => topic?.Partitions.Length ?? 1);

        TopicImage? Find(MetadataRequest.Topic requested) =>
            image.TryGetTopic(requested.TopicId, out var topic) || image.TryGetTopic(requested.Name ?? "", out topic)
                ? topic
                : null;
    }

    private async Task<Func<MetadataResponse>> CreateAsync(
        RequestContext context,
        MetadataRequest request,
        List<string> missing,
        Dictionary<string, ErrorCode> rejections
    )
    {
        try
        {
            foreach (
                var (name, result) in await CreateAndRefundQuotaAsync(context, missing).WaitAsync(CreationTimeout, time)
            )
            {
                if (result.Error != ErrorCode.None)
                    rejections[name] = ErrorOfCreation(result.Error);
            }
        }
        catch (Exception e) when (e is TimeoutException or MetadataUnavailableException)
        {
            // Return a retriable error, because the topic may exist by the time the client retries.
            foreach (var name in missing)
                rejections[name] = ErrorCode.UnknownTopicOrPartition;
        }

        return () => BuildResponse(context, request, rejections);
    }

    /// <summary>
    /// Auto-creates topics. Clients retry until a topic exists, so only the request that created the topic counts
    /// against the controller mutation quota. That request counts even if its response was already sent.
    /// </summary>
    private async Task<IReadOnlyDictionary<string, CreateTopicResult>> CreateAndRefundQuotaAsync(
        RequestContext context,
        List<string> missing
    )
    {
        var partitions = cluster.Configs.BrokerSettings(cluster.Image).NumPartitions;
        var notCreated = missing.Count;
        try
        {
            return await cluster.AutoCreateAsync(
                missing,
                TopicChangeLogger.NameOf(context),
                Created,
                CancellationToken.None
            );
        }
        finally
        {
            new MutationQuota(quotas, context, strictFrom: 0).Refund(notCreated * partitions);
        }

        void Created(string name)
        {
            Interlocked.Decrement(ref notCreated);
            audit?.Created(context, name);
        }
    }

    /// <summary>
    /// Maps errors that the client cannot fix to the retriable UNKNOWN_TOPIC_OR_PARTITION, as Kafka does.
    /// </summary>
    private static ErrorCode ErrorOfCreation(ErrorCode error) =>
        error switch
        {
            ErrorCode.InvalidTopicException
            or ErrorCode.TopicAuthorizationFailed
            or ErrorCode.InvalidReplicationFactor => error,
            _ => ErrorCode.UnknownTopicOrPartition,
        };

    /// <summary>
    /// Returns the missing topics to auto-create. Adds those that the client may not create to
    /// <paramref name="rejections"/>.
    /// </summary>
    private List<string> TopicsToCreate(
        RequestContext context,
        MetadataRequest request,
        Dictionary<string, ErrorCode> rejections
    )
    {
        List<string> missing = [];
        var image = cluster.Image;
        var isAllowed = context.Version < 4 || request.AllowAutoTopicCreation;
        if (
            !isAllowed
            || request.Topics is not { Count: > 0 } topics
            || !cluster.Configs.BrokerSettings(image).AutoCreateTopicsEnable
        )
            return missing;
        var quota = new MutationQuota(quotas, context, strictFrom: 0);
        var topicsMax = Math.Max(1, CreatedPartitionsMax / cluster.Configs.BrokerSettings(image).NumPartitions);
        foreach (var topic in topics)
        {
            if (missing.Count == topicsMax)
                break;
            if (topic.Name is not { } name || topic.TopicId != Guid.Empty || image.TryGetTopic(name, out _))
                continue;
            if (TopicNames.Check(name) is not null)
                continue;
            // Skip a topic that the client may not describe. DescribeByName reports the authorization error.
            if (!authorizer.AllowsTopic(context, AclOperation.Describe, name, OnDenial.Omit))
                continue;
            if (!MayCreate(context, name))
                rejections[name] = ErrorCode.TopicAuthorizationFailed;
            // A client that has exceeded its controller mutation quota gets a retriable error.
            else if (quota.Charge(name, cluster.Configs.BrokerSettings(image).NumPartitions) is not null)
                rejections[name] = ErrorCode.UnknownTopicOrPartition;
            else
                missing.Add(name);
        }

        return missing;
    }

    private bool MayCreate(RequestContext context, string name) =>
        authorizer.AllowsCluster(context, AclOperation.Create, OnDenial.TryAlternative)
        || authorizer.AllowsTopic(context, AclOperation.Create, name);

    private MetadataResponse BuildResponse(
        RequestContext context,
        MetadataRequest request,
        Dictionary<string, ErrorCode> rejections
    )
    {
        var image = cluster.Image;
        var response = NewResponse(context, request, image);
        if (AsksForAll(context, request))
            AddAll(context, request, image, response);
        // request.Topics is not null here: a null list makes AsksForAll true.
        else
            foreach (var topic in request.Topics!)
                response.Topics.Add(DescribeRequested(context, request, image, topic, rejections));
        StaleMetadata.CloseIfClientIsStuck(
            cluster,
            time,
            context,
            response.Topics.SelectMany(static topic =>
                topic.Partitions.Select(static p => p.ErrorCode).Append(topic.ErrorCode)
            )
        );
        return response;
    }

    private MetadataResponse NewResponse(RequestContext context, MetadataRequest request, MetadataImage image)
    {
        var response = new MetadataResponse
        {
            ClusterId = cluster.ClusterId,
            ControllerId = ReachableBrokers.ControllerOn(cluster, image, context.Client.Listener),
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations
                ? AuthorizedOperations.OnCluster(authorizer, context)
                : OperationBits.NotRequested,
        };

        foreach (var (broker, endpoint) in BrokersToList(context, request, image))
        {
            response.Brokers.Add(
                new MetadataResponse.Broker
                {
                    NodeId = broker.Id.Value,
                    Host = endpoint.Host,
                    Port = endpoint.Port,
                    Rack = broker.Rack,
                }
            );
        }

        return response;
    }

    /// <summary>
    /// Omits fenced brokers, as Kafka does, except where that would stall librdkafka. It forgets each broker that is
    /// not listed, and then never reconnects if none is left. A transactional producer also waits forever for a
    /// forgotten broker that it has cached as a group's coordinator (librdkafka issue 5511).
    /// </summary>
    private IEnumerable<(BrokerImage Broker, BrokerEndpoint Endpoint)> BrokersToList(
        RequestContext context,
        MetadataRequest request,
        MetadataImage image
    )
    {
        var listener = context.Client.Listener;

        // Producers name their topics. Admin calls that contact every broker name none, and must not get a stopped one.
        if (context.Version >= ForgetsBrokersFromVersion && context.Client.IsLibrdkafka && request.Topics is [_, ..])
            return ReachableBrokers.Among(
                image.Brokers.Values.UnionBy(cluster.RecentBrokers.All, static b => b.Id),
                listener
            );
        return ReachableBrokers.On(image, listener, withFenced: !ReachableBrokers.On(image, listener).Any());
    }

    private void AddAll(RequestContext context, MetadataRequest request, MetadataImage image, MetadataResponse response)
    {
        foreach (var topic in image.TopicsByName.Values)
        {
            // When listing all topics, silently omit those that the client may not describe (KP-85).
            if (!authorizer.AllowsTopic(context, AclOperation.Describe, topic.Name, OnDenial.Omit))
                continue;
            response.Topics.Add(Describe(context, request, image, topic));
        }
    }

    private MetadataResponse.Topic DescribeRequested(
        RequestContext context,
        MetadataRequest request,
        MetadataImage image,
        MetadataRequest.Topic requested,
        Dictionary<string, ErrorCode> rejections
    )
    {
        var response =
            requested.TopicId != Guid.Empty
                ? DescribeById(context, request, image, requested)
                : DescribeByName(context, request, image, requested.Name, rejections);
        context.RecordError(response.ErrorCode);
        return response;
    }

    private MetadataResponse.Topic DescribeById(
        RequestContext context,
        MetadataRequest request,
        MetadataImage image,
        MetadataRequest.Topic requested
    )
    {
        if (context.Version < 12)
            return Failed(context, requested.Name, requested.TopicId, ErrorCode.UnknownTopicId);
        if (!image.TryGetTopic(requested.TopicId, out var topic))
            return Failed(context, null, requested.TopicId, ErrorCode.UnknownTopicId);
        if (!authorizer.AllowsTopic(context, AclOperation.Describe, topic.Name))
            return Failed(context, null, requested.TopicId, ErrorCode.TopicAuthorizationFailed);
        return Describe(context, request, image, topic);
    }

    private MetadataResponse.Topic DescribeByName(
        RequestContext context,
        MetadataRequest request,
        MetadataImage image,
        string? name,
        Dictionary<string, ErrorCode> rejections
    )
    {
        if (name is null || TopicNames.Check(name) is not null)
            return Failed(context, name, Guid.Empty, ErrorCode.InvalidTopicException);
        if (!authorizer.AllowsTopic(context, AclOperation.Describe, name))
            return Failed(context, name, Guid.Empty, ErrorCode.TopicAuthorizationFailed);
        if (image.TryGetTopic(name, out var topic))
            return Describe(context, request, image, topic);
        return Failed(context, name, Guid.Empty, rejections.GetValueOrDefault(name, ErrorCode.UnknownTopicOrPartition));
    }

    private MetadataResponse.Topic Describe(
        RequestContext context,
        MetadataRequest request,
        MetadataImage image,
        TopicImage topic
    )
    {
        var response = new MetadataResponse.Topic
        {
            Name = topic.Name,
            TopicId = topic.Id,
            IsInternal = topic.IsInternal,
            TopicAuthorizedOperations = request.IncludeTopicAuthorizedOperations
                ? AuthorizedOperations.OnTopic(authorizer, context, topic.Name)
                : OperationBits.NotRequested,
        };
        var lists = topic.Partitions.Length > SharedNodeLists.PartitionsMin ? new SharedNodeLists() : null;
        response.Partitions.Capacity = topic.Partitions.Length;
        foreach (var partition in topic.Partitions)
            response.Partitions.Add(Describe(context, image, topic, partition, lists));
        return response;
    }

    private MetadataResponse.Partition Describe(
        RequestContext context,
        MetadataImage image,
        TopicImage topic,
        PartitionImage partition,
        SharedNodeLists? lists
    )
    {
        var view = PartitionView.Of(leadership, image, topic, partition, context.Client.Listener, context.Version);
        return new MetadataResponse.Partition
        {
            ErrorCode = view.Error,
            PartitionIndex = partition.Index,
            LeaderId = view.LeaderId,
            LeaderEpoch = view.LeaderEpoch,
            ReplicaNodes = lists?.Share(view.Replicas) ?? view.Replicas,
            IsrNodes = lists?.Share(view.InSync) ?? view.InSync,
            OfflineReplicas = lists?.Share(view.Offline) ?? view.Offline,
        };
    }

    /// <summary>Builds an error row. An unknown name is null, or empty before v12, where it is not nullable.</summary>
    private static MetadataResponse.Topic Failed(RequestContext context, string? name, Guid id, ErrorCode error) =>
        new()
        {
            ErrorCode = error,
            Name = name ?? (context.Version >= 12 ? null : ""),
            TopicId = id,
            TopicAuthorizedOperations = OperationBits.NotRequested,
        };
}

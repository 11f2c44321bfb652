using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeTopicPartitions (key 75), version 0.</summary>
/// <remarks>
/// KIP-966: returns pages of topics in name order; an empty list means all topics. Eligible leader replicas are always
/// empty, because Raft elects the leader from the voters. Divergences from Kafka: none.
/// </remarks>
internal sealed class DescribeTopicPartitionsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    Leadership leadership,
    ILogger logger
) : DeferredResponseHandler<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(logger)
{
    /// <summary>Kafka's <c>max.request.partition.size.limit</c>.</summary>
    private const int PartitionsPerResponseMax = 2000;

    protected override Task<Func<DescribeTopicPartitionsResponse>> PrepareAsync(
        RequestContext context,
        DescribeTopicPartitionsRequest request
    ) => Task.FromResult(() => BuildResponse(context, request));

    private DescribeTopicPartitionsResponse BuildResponse(
        RequestContext context,
        DescribeTopicPartitionsRequest request
    )
    {
        var image = cluster.Image;
        var names = NamesFrom(request, image).ToList();
        if (!IsValid(request, names))
            return BuildErrorResponse(context, request, ErrorCode.InvalidRequest);
        var response = new DescribeTopicPartitionsResponse();
        var remaining = Math.Clamp(request.ResponsePartitionLimit, 1, PartitionsPerResponseMax);
        foreach (var name in names.Where(name => MayDescribe(context, name, OnDenial.Omit)))
        {
            if (remaining == 0)
            {
                response.NextCursor = new DescribeTopicPartitionsResponse.Cursor
                {
                    TopicName = name,
                    PartitionIndex = 0,
                };
                break;
            }

            var first = request.Cursor is { } cursor && cursor.TopicName == name ? cursor.PartitionIndex : 0;
            remaining -= Add(context, response, image, name, first, remaining);
            if (response.NextCursor is not null)
                break;
        }

        // When listing all topics, silently omit those that the client may not describe (KP-85).
        if (request.Topics.Count == 0)
            return response;
        foreach (var name in names.Where(name => !MayDescribe(context, name, OnDenial.Fail)))
            response.Topics.Add(Failed(context, name, ErrorCode.TopicAuthorizationFailed));
        return response;
    }

    protected override DescribeTopicPartitionsResponse BuildErrorResponse(
        RequestContext context,
        DescribeTopicPartitionsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        var response = new DescribeTopicPartitionsResponse();
        foreach (var topic in request.Topics)
            response.Topics.Add(Failed(context, topic.Name, error));
        return response;
    }

    /// <summary>Returns the distinct topic names in order, starting at the cursor.</summary>
    private static IEnumerable<string> NamesFrom(DescribeTopicPartitionsRequest request, MetadataImage image)
    {
        var names =
            request.Topics.Count == 0
                ? image.TopicsByName.Keys
                : request
                    .Topics.Select(static topic => topic.Name)
                    .Distinct(StringComparer.Ordinal)
                    .Order(StringComparer.Ordinal);
        return request.Cursor is { } cursor
            ? names.Where(name => string.CompareOrdinal(name, cursor.TopicName) >= 0)
            : names;
    }

    /// <summary>
    /// Validates the cursor. When listing all topics, it may name a topic that has since been deleted.
    /// </summary>
    private static bool IsValid(DescribeTopicPartitionsRequest request, List<string> names) =>
        request.Cursor is not { } cursor
        || (
            cursor.PartitionIndex >= 0
            && (request.Topics.Count == 0 || names.Contains(cursor.TopicName, StringComparer.Ordinal))
        );

    private static DescribeTopicPartitionsResponse.Topic Failed(RequestContext context, string name, ErrorCode error)
    {
        context.RecordError(error);
        return new() { Name = name, ErrorCode = error };
    }

    private bool MayDescribe(RequestContext context, string topic, OnDenial onDenial) =>
        authorizer.AllowsTopic(context, AclOperation.Describe, topic, onDenial);

    /// <summary>
    /// Adds a topic's partitions starting at <paramref name="first"/>, and sets the next cursor if they do not all fit.
    /// </summary>
    /// <returns>The number of partitions added, at most <paramref name="remaining"/>.</returns>
    private int Add(
        RequestContext context,
        DescribeTopicPartitionsResponse response,
        MetadataImage image,
        string name,
        int first,
        int remaining
    )
    {
        if (!image.TryGetTopic(name, out var topic))
        {
            var error = TopicNames.Check(name) is null
                ? ErrorCode.UnknownTopicOrPartition
                : ErrorCode.InvalidTopicException;
            response.Topics.Add(Failed(context, name, error));
            return 0;
        }

        var row = new DescribeTopicPartitionsResponse.Topic
        {
            Name = name,
            TopicId = topic.Id,
            IsInternal = topic.IsInternal,
            TopicAuthorizedOperations = AuthorizedOperations.OnTopic(authorizer, context, name),
        };
        first = Math.Min(first, topic.Partitions.Length);
        var end = Math.Min(topic.Partitions.Length, first + remaining);
        for (var i = first; i < end; i++)
            row.Partitions.Add(Describe(context, image, topic, topic.Partitions[i]));
        response.Topics.Add(row);
        if (end < topic.Partitions.Length)
            response.NextCursor = new DescribeTopicPartitionsResponse.Cursor { TopicName = name, PartitionIndex = end };
        return end - first;
    }

    private DescribeTopicPartitionsResponse.Partition Describe(
        RequestContext context,
        MetadataImage image,
        TopicImage topic,
        PartitionImage partition
    )
    {
        var view = PartitionView.ForStatus(leadership, image, topic, partition, context.Client.Listener);
        return new DescribeTopicPartitionsResponse.Partition
        {
            ErrorCode = view.Error,
            PartitionIndex = partition.Index,
            LeaderId = view.LeaderId,
            LeaderEpoch = view.LeaderEpoch,
            ReplicaNodes = view.Replicas,
            IsrNodes = view.InSync,
            OfflineReplicas = view.Offline,
            EligibleLeaderReplicas = [],
            LastKnownElr = [],
        };
    }
}

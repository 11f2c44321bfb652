using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>AlterShareGroupOffsets (key 91), version 0.</summary>
/// <remarks>Creates the group if needed. Divergences from Kafka: the start offset is clamped to the log.</remarks>
internal sealed class AlterShareGroupOffsetsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator groups,
    ShareStateService shares,
    ILogger logger
) : AsyncRequestHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(logger)
{
    protected override async Task<AlterShareGroupOffsetsResponse> ProcessAsync(
        RequestContext context,
        AlterShareGroupOffsetsRequest request
    )
    {
        var id = request.GroupId;
        if (shares.CheckAccess(authorizer, context, AclOperation.Read, id) is { IsOk: false } denial)
            return Failed(context, denial.Error, denial.Message);
        if (id.Length == 0)
            return Failed(context, ErrorCode.InvalidGroupId);

        var image = cluster.Image;
        Dictionary<RaftGroupId, (long Start, AlterShareGroupOffsetsResponse.Partition Row)> resets = [];
        var response = new AlterShareGroupOffsetsResponse
        {
            Responses = request.Topics.ConvertAll(topic => Plan(context, image, topic, resets)),
        };
        List<TopicImage> topics = [.. resets.Keys.Select(partition => image.TopicsById[partition.TopicId])];
        if (topics.Count == 0)
            return response;
        if (
            await groups.DecideAsync(id, (machine, caller) => machine.DecideReset(caller, id, topics)) is
            (not ErrorCode.None and var error, var message)
        )
            return Failed(context, error, message);

        var results = await shares.ResetAsync(id, resets.Select(static reset => (reset.Key, reset.Value.Start)));
        foreach (var ((_, row), result) in resets.Values.Zip(results))
        {
            (row.ErrorCode, row.ErrorMessage) = (result.ErrorCode, result.ErrorMessage);
            context.RecordError(row.ErrorCode);
        }

        return response;
    }

    protected override AlterShareGroupOffsetsResponse BuildErrorResponse(
        RequestContext context,
        AlterShareGroupOffsetsRequest request,
        ErrorCode error
    ) => Failed(context, error);

    private static AlterShareGroupOffsetsResponse Failed(
        RequestContext context,
        ErrorCode error,
        string? message = null
    )
    {
        context.RecordError(error);
        return new() { ErrorCode = error, ErrorMessage = message };
    }

    /// <summary>Returns a topic's response rows, and adds its valid partitions to <paramref name="resets"/>.</summary>
    private AlterShareGroupOffsetsResponse.Topic Plan(
        RequestContext context,
        MetadataImage image,
        AlterShareGroupOffsetsRequest.Topic requested,
        Dictionary<RaftGroupId, (long, AlterShareGroupOffsetsResponse.Partition)> resets
    )
    {
        var name = requested.TopicName;
        var isAllowed = authorizer.AllowsTopic(context, AclOperation.Read, name);
        var rows = new AlterShareGroupOffsetsResponse.Topic
        {
            TopicName = name,
            TopicId = isAllowed && image.TryGetTopic(name, out var topic) ? topic.Id : Guid.Empty,
        };
        foreach (var partition in requested.Partitions)
        {
            var row = new AlterShareGroupOffsetsResponse.Partition { PartitionIndex = partition.PartitionIndex };
            if (!isAllowed)
                row.ErrorCode = ErrorCode.TopicAuthorizationFailed;
            else if (!image.TryGetGroup(new TopicPartition(name, partition.PartitionIndex), out var id))
                row.ErrorCode = ErrorCode.UnknownTopicOrPartition;
            else if (partition.StartOffset < -1 || !resets.TryAdd(id, (partition.StartOffset, row)))
                (row.ErrorCode, row.ErrorMessage) = (
                    ErrorCode.InvalidRequest,
                    "Each partition must appear once, with a start offset of at least -1."
                );
            context.RecordError(row.ErrorCode);
            rows.Partitions.Add(row);
        }

        return rows;
    }
}

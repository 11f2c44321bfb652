using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DeleteRecords (key 21), versions 0-2.</summary>
/// <remarks>
/// Advances the log start offset through a committed entry, so that it survives a leader change. Offset -1 means the
/// high watermark (KP-37). Rejected with <c>cleanup.policy=compact</c>. v2 is flexible. Divergence from Kafka: a
/// compacted topic accepts a trim that loses only corrupt offsets (<see cref="CorruptPrefixCheck"/>).
/// </remarks>
internal sealed class DeleteRecordsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    IBlockingThreads blocking,
    TimeProvider time,
    ILogger logger
) : AsyncRequestHandler<DeleteRecordsRequest, DeleteRecordsResponse>(logger)
{
    private const long NoLowWatermark = -1;

    protected override async Task<DeleteRecordsResponse> ProcessAsync(
        RequestContext context,
        DeleteRecordsRequest request
    )
    {
        // Start all trims before awaiting any.
        var timeout = RequestTimeout.Of(request.TimeoutMs);
        var trims = request
            .Topics.Select(topic =>
                topic.Partitions.Select(partition => TrimAsync(context, topic.Name, partition, timeout)).ToList()
            )
            .ToList();
        var response = new DeleteRecordsResponse();
        for (var i = 0; i < trims.Count; i++)
        {
            var rows = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = request.Topics[i].Name };
            foreach (var trim in trims[i])
            {
                var row = await trim;
                context.RecordError(row.ErrorCode);
                rows.Partitions.Add(row);
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    protected override DeleteRecordsResponse BuildErrorResponse(
        RequestContext context,
        DeleteRecordsRequest request,
        ErrorCode error
    )
    {
        var response = new DeleteRecordsResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
            foreach (var partition in topic.Partitions)
                rows.Partitions.Add(Row(partition.PartitionIndex, error));
            response.Topics.Add(rows);
        }

        return response;
    }

    private static DeleteRecordsResponse.DeleteRecordsPartitionResult Row(
        int partition,
        ErrorCode error,
        long lowWatermark = NoLowWatermark
    ) =>
        new()
        {
            PartitionIndex = partition,
            ErrorCode = error,
            LowWatermark = lowWatermark,
        };

    private async Task<DeleteRecordsResponse.DeleteRecordsPartitionResult> TrimAsync(
        RequestContext context,
        string topic,
        DeleteRecordsRequest.DeleteRecordsPartition requested,
        TimeSpan timeout
    )
    {
        var error = Find(context, topic, requested.PartitionIndex, out var partition, out var isCompactOnly);
        if (error != ErrorCode.None)
            return Row(requested.PartitionIndex, error);
        if (requested.Offset < -1)
            return Row(requested.PartitionIndex, ErrorCode.OffsetOutOfRange);
        var before = new Offset(requested.Offset);
        if (isCompactOnly)
        {
            // Resolve offset -1 to the high watermark before the check, so that records that arrive during the check
            // are not deleted.
            if (requested.Offset == -1)
                // partition is not null: its lookup returned no error.
                before = partition!.Status.HighWatermark;
            var started = time.GetTimestamp();
            using var deadline = new CancellationTokenSource(timeout, time);
            // partition is not null: its lookup returned no error.
            error = await new CorruptPrefixCheck(partition!, before, blocking).RunAsync(deadline.Token);
            if (error != ErrorCode.None)
                return Row(requested.PartitionIndex, error);
            timeout = TimeSpan.FromTicks(Math.Max(0, (timeout - time.GetElapsedTime(started)).Ticks));
        }

        try
        {
            // partition is not null: its lookup returned no error.
            var outcome = await partition!
                .TrimAsync(before, $"DeleteRecords, requested by {TopicChangeLogger.NameOf(context)}")
                .WaitAsync(timeout, time);
            error = ErrorOf(outcome.Status);
            return Row(
                requested.PartitionIndex,
                error,
                error == ErrorCode.None ? outcome.LogStartOffset.Value : NoLowWatermark
            );
        }
        catch (TimeoutException)
        {
            return Row(requested.PartitionIndex, ErrorCode.RequestTimedOut);
        }
    }

    private ErrorCode Find(
        RequestContext context,
        string name,
        int index,
        out Partition? partition,
        out bool isCompactOnly
    )
    {
        (partition, isCompactOnly) = (null, false);
        if (!authorizer.AllowsTopic(context, AclOperation.Delete, name))
            return ErrorCode.TopicAuthorizationFailed;
        var image = cluster.Image;
        if (!image.TryGetTopic(name, out var topic) || (uint)index >= (uint)topic.Partitions.Length)
            return ErrorCode.UnknownTopicOrPartition;
        if (topic.IsInternal)
            return ErrorCode.InvalidTopicException;
        if (topic.IsMirrored)
            return ErrorCode.PolicyViolation;
        isCompactOnly = cluster.Configs.TopicSettings(image, topic).CleanupPolicy == CleanupPolicy.Compact;
        if (!partitions.TryGet(topic.GroupOf(index), out partition))
            return ErrorCode.NotLeaderOrFollower;
        return Leadership.CheckLeader(partition.Status);
    }

    private static ErrorCode ErrorOf(ReadStatus status) =>
        status switch
        {
            ReadStatus.Ok => ErrorCode.None,
            ReadStatus.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
            ReadStatus.NotLeader or ReadStatus.NotYetServing => ErrorCode.NotLeaderOrFollower,
            ReadStatus.Closed => ErrorCode.UnknownTopicOrPartition,
            _ => ErrorCode.KafkaStorageError,
        };
}

using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records.Compression;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>Fetch v0 to v3. Reads as <c>read_uncommitted</c>, and converts the batches on an I/O worker.</summary>
/// <remarks>
/// A legacy consumer advances only by receiving a message. If a partition's batches yield none, as transaction markers
/// do, the fetch therefore continues behind them. Otherwise the consumer could fetch the same marker forever.
/// </remarks>
internal sealed partial class LegacyFetch(
    IClusterMetadata cluster,
    IBlockingThreads blocking,
    ClientQuotas quotas,
    TrafficTaps taps,
    FetchOptions options,
    TimeProvider time,
    ILogger logger
)
{
    private const short TimestampsFromVersion = 2;

    /// <summary>The fraction 0.618 of 2^32.</summary>
    private const uint GoldenRatio = 0x9E3779B9;

    internal async Task<IWireMessage?> RunAsync(LegacyRequest legacy, FetchRequest request)
    {
        var context = legacy.Context;
        var partitions = PartitionsOf(request);
        var bytesMax = Math.Clamp(request.MaxBytes, 0, options.ResponseBytesMax);
        var converter = new DownConverter(context.Version >= TimestampsFromVersion ? (byte)1 : (byte)0, bytesMax);
        var (pending, waitMs) = (InReadOrder(context, partitions), request.MaxWaitMs);
        while (pending.Count > 0)
        {
            using var attempt = await legacy.AttemptAsync(RequestFor(pending, request, bytesMax, waitMs));
            if (attempt.Response is not FetchResponse fetched)
                return null;
            var passed = await blocking.TryRunAsync(() => Convert(context, fetched, pending, converter)) ?? [];
            if (passed.Count == 0 || partitions.Exists(static each => each.HasResult))
                (pending, waitMs) = (passed.FindAll(static each => each.Position < each.HighWatermark), 0);
            else
                waitMs = (int)Math.Max(0, request.MaxWaitMs - context.Age.TotalMilliseconds);
        }

        if (quotas.AreSet)
            quotas.RecordFetched(context, converter.Bytes);
        if (converter.Bytes == 0 && partitions.Exists(static each => each.IsWithheld))
            await Task.Delay(FetchOperation.ResourceWait, time);
        return ResponseOf(partitions, isEmpty: converter.Bytes == 0);
    }

    private static List<FetchedMessages> PartitionsOf(FetchRequest request) =>
        [
            .. (
                from topic in request.Topics
                from each in topic.Partitions
                select new FetchedMessages(new(topic.Topic, each.Partition), each.FetchOffset, each.PartitionMaxBytes)
            ).DistinctBy(static each => each.Partition),
        ];

    /// <summary>
    /// A client may list its partitions in a fixed order. Each must be first at times, because the last may not fit,
    /// and because only the first gets a message that exceeds its limit. The turns ignore the client's order, since two
    /// rotations would add up and skip partitions.
    /// </summary>
    private static List<FetchedMessages> InReadOrder(RequestContext context, List<FetchedMessages> partitions)
    {
        if (partitions.Count == 0)
            return partitions;
        var sorted = partitions
            .OrderBy(static each => each.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(static each => each.Partition.Partition)
            .ToList();

        // Consumers can share a connection. Steps of the golden ratio reach every partition of each.
        var turn = unchecked(context.Client.LegacyFetches++ * GoldenRatio);
        var first = (int)((ulong)turn * (ulong)sorted.Count >> 32);
        return [.. sorted[first..], .. sorted[..first]];
    }

    private static FetchRequest RequestFor(
        List<FetchedMessages> partitions,
        FetchRequest received,
        int bytesMax,
        int waitMs
    )
    {
        var request = new FetchRequest
        {
            ReplicaId = received.ReplicaId,
            MaxWaitMs = waitMs,
            MinBytes = received.MinBytes,
            MaxBytes = bytesMax,
        };
        foreach (var each in partitions)
        {
            if (request.Topics is not [.., var last] || last.Topic != each.Partition.Topic)
                request.Topics.Add(last = new() { Topic = each.Partition.Topic });
            last.Partitions.Add(
                new()
                {
                    Partition = each.Partition.Partition,
                    FetchOffset = each.Position,
                    PartitionMaxBytes = each.BytesMax,
                }
            );
        }

        return request;
    }

    private static FetchResponse ResponseOf(List<FetchedMessages> partitions, bool isEmpty) =>
        new()
        {
            Responses =
            [
                .. from each in partitions
                group new FetchResponse.PartitionData
                {
                    PartitionIndex = each.Partition.Partition,
                    ErrorCode = each.Error,
                    HighWatermark = each.IsWithheld && isEmpty ? -1 : each.HighWatermark, // KP-35
                    Records = each.Messages.WrittenMemory,
                } by each.Partition.Topic into topic
                select new FetchResponse.FetchableTopicResponse { Topic = topic.Key, Partitions = [.. topic] },
            ],
        };

    [LoggerMessage(
        5032,
        LogLevel.Warning,
        "Cannot convert {Partition} at offset {Offset} for the legacy consumer {Client}, which is stalled there: {Reason}."
    )]
    private static partial void NotConvertible(
        ILogger logger,
        TopicPartition partition,
        long offset,
        ClientIdentity client,
        string reason
    );

    /// <summary>Converts a response. Returns the partitions whose position has advanced without a message.</summary>
    private List<FetchedMessages> Convert(
        RequestContext context,
        FetchResponse fetched,
        List<FetchedMessages> pending,
        DownConverter converter
    )
    {
        var started = time.GetTimestamp();
        var partitions = pending.ToDictionary(static each => each.Partition);
        List<FetchedMessages> passed = [];

        // The memory is measured now, because one produce can end the long polls of many consumers.
        var pressure = context.MemoryPressure;
        var available = FetchOperation.BytesAvailable(context, pressure);
        converter.LimitTo(
            quotas.AreSet ? quotas.FetchBytesMax(context, available) : available,
            pressure != MemoryPressure.Exhausted
        );
        foreach (var topic in fetched.Responses)
        {
            foreach (var row in topic.Partitions)
            {
                var partition = partitions[new(topic.Topic, row.PartitionIndex)];
                var position = partition.Position;
                partition.HighWatermark = row.HighWatermark;
                partition.Error =
                    row.ErrorCode == ErrorCode.None
                        ? Convert(context, row.Records, partition, converter)
                        : row.ErrorCode;
                partition.IsWithheld = row.Records.Length > 0 && !partition.HasResult && partition.Position == position;
                context.Retain(partition.Messages.WrittenCount);

                // Writing the response copies the messages.
                context.Hold((long)partition.Messages.Capacity + partition.Messages.WrittenCount);
                if (!partition.HasResult && partition.Position > position)
                    passed.Add(partition);
            }
        }

        if (quotas.AreSet)
            quotas.RecordRequestTime(context, time.GetElapsedTime(started));
        return passed;
    }

    private ErrorCode Convert(
        RequestContext context,
        WireRecords records,
        FetchedMessages partition,
        DownConverter converter
    )
    {
        if (records.Length == 0)
            return ErrorCode.None;
        using var batches = new PooledBuffer(records.Length);
        records.WriteTo(batches);
        var error = AllowsConversion(partition.Partition.Topic)
            ? converter.Convert(batches.Written, partition)
            : ErrorCode.UnsupportedVersion;
        if (error == ErrorCode.None)
            return error;
        context.RecordError(error);
        if (taps.AreOpen && cluster.Image.TryGetTopic(partition.Partition.Topic, out var topic))
            taps.Fetched(
                ClientName.Of(context),
                topic.GroupOf(partition.Partition.Partition),
                new(partition.Position, HasRecords: false, error, DeniedGroup: null)
            );
        var reason = error switch
        {
            ErrorCode.UnsupportedVersion =>
                "message.downconversion.enable is false. Set it to true, or upgrade the client",
            ErrorCode.UnsupportedCompressionType => "the batch uses zstd. Upgrade the client",
            _ => "the batch is corrupt",
        };
        NotConvertible(logger, partition.Partition, partition.Position, context.Client, reason);
        return error;
    }

    private bool AllowsConversion(string name) =>
        cluster.Image is var image
        && (
            !image.TryGetTopic(name, out var topic)
            || cluster.Configs.TopicSettings(image, topic).Get(TopicConfigs.MessageDownconversionEnable)
        );
}

using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>
/// Fetches like a consumer without a fetch session: one connection per leader, one request in flight on each, and the
/// Java consumer's default limits. Checks every batch's CRC.
/// </summary>
internal sealed class FetchLoop(Topic topic, FetchLoop.Visitor visit)
{
    private const short Version = 11;
    private const int ResponseBytesMax = 50 << 20;
    private const int PartitionBytesMax = 1 << 20;
    private const int WaitMs = 500;

    private readonly long[] _next = new long[topic.Partitions];

    /// <summary>Receives a batch. Calls are sequential within a partition and concurrent across partitions.</summary>
    internal delegate void Visitor(int partition, ReadOnlySpan<byte> batch);

    /// <summary>The pause before each fetch.</summary>
    internal TimeSpan RoundTrip { get; init; }

    /// <summary>Reads from the given offsets to each partition's end offset (exclusive), or until cancelled.</summary>
    internal async Task RunAsync(IReadOnlyList<long>? from, IReadOnlyList<long> ends, CancellationToken stop = default)
    {
        for (var i = 0; i < _next.Length; i++)
            _next[i] = from?[i] ?? 0;
        while (!stop.IsCancellationRequested)
        {
            var leaders = Enumerable
                .Range(0, topic.Partitions)
                .Where(p => _next[p] < ends[p])
                .GroupBy(p => topic.Leaders[p])
                .ToList();
            if (leaders.Count == 0)
                return;
            await Task.WhenAll(leaders.Select(l => KafkaConnection.RunAsync(() => Read(l.Key, [.. l], ends, stop))));
            if (Enumerable.Range(0, topic.Partitions).Any(p => _next[p] < ends[p]))
                await topic.RefreshAsync();
        }
    }

    private void Read(BrokerAddress leader, int[] partitions, IReadOnlyList<long> ends, CancellationToken stop)
    {
        using var connection = KafkaConnection.Open(leader);
        var first = 0;
        while (!stop.IsCancellationRequested)
        {
            // Rotate the partitions as consumers do, so that full responses starve no partition.
            var wanted = Enumerable
                .Range(0, partitions.Length)
                .Select(i => partitions[(first + i) % partitions.Length])
                .Where(p => _next[p] < ends[p])
                .ToList();
            if (wanted.Count == 0)
                return;
            first = (first + 1) % partitions.Length;
            if (RoundTrip > TimeSpan.Zero)
                Thread.Sleep(RoundTrip);
            var response = connection.Call<FetchResponse>(ApiKey.Fetch, Version, Request(wanted));
            foreach (var partition in response.Responses.SelectMany(static t => t.Partitions))
            {
                if (partition.ErrorCode is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)
                    return;
                if (partition.ErrorCode != ErrorCode.None)
                    throw new IOException($"Fetching {topic.Name}-{partition.PartitionIndex}: {partition.ErrorCode}.");
                Visit(partition.PartitionIndex, partition.Records.Bytes.Span);
            }
        }
    }

    private FetchRequest Request(List<int> partitions)
    {
        var row = new FetchRequest.FetchTopic { Topic = topic.Name };
        foreach (var partition in partitions)
            row.Partitions.Add(
                new FetchRequest.FetchPartition
                {
                    Partition = partition,
                    FetchOffset = _next[partition],
                    PartitionMaxBytes = PartitionBytesMax,
                }
            );
        var request = new FetchRequest
        {
            MaxWaitMs = WaitMs,
            MinBytes = 1,
            MaxBytes = ResponseBytesMax,
            SessionEpoch = -1,
        };
        request.Topics.Add(row);
        return request;
    }

    private void Visit(int partition, ReadOnlySpan<byte> records)
    {
        // The last batch of a response may be cut off.
        while (
            RecordBatch.ReadFrame(records, out var length) == System.Buffers.OperationStatus.Done
            && length <= records.Length
        )
        {
            var batch = records[..length];
            var header = new RecordBatchHeader(batch);
            if (!RecordBatch.HasValidCrc(batch))
                throw new IOException($"{topic.Name}-{partition} at {header.BaseOffset}: the CRC is wrong.");
            if (header.BaseOffset.Value != _next[partition])
                throw new IOException(
                    $"{topic.Name}-{partition}: offset {header.BaseOffset} after {_next[partition]}."
                );
            _next[partition] = header.LastOffset.Value + 1;
            visit(partition, batch);
            records = records[length..];
        }
    }
}

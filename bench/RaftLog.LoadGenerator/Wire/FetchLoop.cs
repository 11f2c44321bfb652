using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>
/// Reads partitions as a consumer does that has no session: one connection to each leader, one request under way on
/// each, with the limits that Kafka's Java consumer has as shipped. Every batch's CRC is checked.
/// </summary>
internal sealed class FetchLoop(Topic topic, FetchLoop.Visitor visit)
{
    private const short Version = 11;
    private const int ResponseBytesMax = 50 << 20;
    private const int PartitionBytesMax = 1 << 20;
    private const int WaitMs = 500;

    private readonly long[] _next = new long[topic.Partitions];

    /// <summary>Takes a batch; called by one thread at a time for a partition, several for all.</summary>
    internal delegate void Visitor(int partition, ReadOnlySpan<byte> batch);

    /// <summary>
    /// Reads from the given offsets until each partition's end, exclusive, has been reached, or the token says so.
    /// </summary>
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
            // As consumers do: who was served last comes last, so that a full response starves nobody.
            var wanted = Enumerable
                .Range(0, partitions.Length)
                .Select(i => partitions[(first + i) % partitions.Length])
                .Where(p => _next[p] < ends[p])
                .ToList();
            if (wanted.Count == 0)
                return;
            first = (first + 1) % partitions.Length;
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

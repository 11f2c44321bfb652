using System.Collections.Concurrent;
using System.Diagnostics;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Sends prebuilt batches over many connections, to minimize the client's CPU use. A batch rejected by a non-leader is
/// resent to the leader.
/// </summary>
internal sealed class RawProduce : ILoad
{
    private readonly Workload _workload;
    private readonly Topic _topic;
    private readonly ProduceFrames _frames;
    private readonly ConcurrentBag<Acknowledged> _acknowledged = [];
    private long _records;
    private long _bytes;

    internal RawProduce(Workload workload, Topic topic) =>
        (_workload, _topic, _frames) = (
            workload,
            topic,
            new ProduceFrames(topic, (short)(workload.AcksAll ? -1 : 1), workload.RecordBytes, workload.BatchBytes)
        );

    public long Records => Volatile.Read(ref _records);

    public Latencies Latencies { get; private set; } = new();

    /// <summary>An acknowledged batch.</summary>
    private readonly record struct Acknowledged(int Partition, int Variant, long BaseOffset);

    private readonly record struct Sent(int Partition, int Variant, long At);

    public async Task DriveAsync(TimeSpan duration)
    {
        (_records, _bytes, Latencies) = (0, 0, new Latencies());
        var until = Stopwatch.GetTimestamp() + (long)(duration.TotalSeconds * Stopwatch.Frequency);
        while (Stopwatch.GetTimestamp() < until && _bytes < _workload.BytesMax)
        {
            var leaders = _topic.Leaders.Distinct().ToList();
            var connections = Enumerable
                .Range(0, Math.Max(_workload.Connections, _workload.Connections == 1 ? 1 : leaders.Count))
                .Select(i =>
                    KafkaConnection.RunAsync(() => Work(leaders[i % leaders.Count], i / leaders.Count, until))
                );
            foreach (var latencies in await Task.WhenAll(connections))
                Latencies.Add(latencies);
            if (Stopwatch.GetTimestamp() < until && _bytes < _workload.BytesMax)
                await _topic.RefreshAsync();
        }
    }

    public async Task<long> VerifyAsync()
    {
        var expected = new Dictionary<(int Partition, long BaseOffset), int>();
        foreach (var batch in _acknowledged)
        {
            if (!expected.TryAdd((batch.Partition, batch.BaseOffset), batch.Variant))
                throw new IOException(
                    $"Partition {batch.Partition} acknowledged two batches at offset {batch.BaseOffset}: it had another leader in between."
                );
        }

        long found = 0,
            records = 0;
        var reader = new FetchLoop(_topic, (partition, batch) =>
        {
            var header = new RecordBatchHeader(batch);
            if (!expected.TryGetValue((partition, header.BaseOffset.Value), out var variant))
                return;
            if (header.Crc != _frames[partition, variant].Crc)
                throw new IOException(
                    $"The batch at {header.BaseOffset} of partition {partition} is not the one that was sent."
                );
            Interlocked.Increment(ref found);
            Interlocked.Add(ref records, header.RecordsCount);
        });
        await reader.RunAsync(from: null, Ends());
        return found == expected.Count
            ? records
            : throw new IOException($"{expected.Count} batches acknowledged, {found} read back.");
    }

    /// <summary>The acknowledged end offset of each partition, exclusive.</summary>
    internal long[] Ends()
    {
        var ends = new long[_topic.Partitions];
        foreach (var batch in _acknowledged)
            ends[batch.Partition] = Math.Max(
                ends[batch.Partition],
                batch.BaseOffset + _frames[batch.Partition, batch.Variant].Records
            );
        return ends;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Produces round-robin to one leader's partitions over one connection. Returns early on a leader change.
    /// </summary>
    private Latencies Work(BrokerAddress leader, int turn, long until)
    {
        var latencies = new Latencies();
        var partitions = Enumerable.Range(0, _topic.Partitions).Where(p => _topic.Leaders[p] == leader).ToArray();
        if (partitions.Length == 0)
            return latencies;
        using var connection = KafkaConnection.Open(leader);
        var sent = new Queue<Sent>();
        var frames = new List<ArraySegment<byte>>();
        var isCurrent = true;
        while (true)
        {
            while (
                isCurrent
                && sent.Count < _workload.InFlight
                && Stopwatch.GetTimestamp() < until
                && Volatile.Read(ref _bytes) < _workload.BytesMax
            )
            {
                var next = new Sent(
                    partitions[turn % partitions.Length],
                    turn / partitions.Length % _frames.Variants,
                    Stopwatch.GetTimestamp()
                );
                turn++;
                sent.Enqueue(next);
                frames.Add(_frames[next.Partition, next.Variant].Bytes);
            }

            connection.SendAll(frames);
            if (sent.Count == 0)
                return latencies;
            do isCurrent &= Take(sent.Dequeue(), ProduceFrames.ReadAnswer(connection.Receive().Span), latencies);
            while (connection.HasFrame);
        }
    }

    private bool Take(Sent sent, (ErrorCode Error, long BaseOffset) response, Latencies latencies)
    {
        if (
            response.Error
            is ErrorCode.NotLeaderOrFollower
                or ErrorCode.NotEnoughReplicas
                or ErrorCode.LeaderNotAvailable
        )
            return false;
        if (response.Error != ErrorCode.None)
            throw new IOException($"Producing to partition {sent.Partition}: {response.Error}.");
        latencies.RecordSince(sent.At);
        _acknowledged.Add(new Acknowledged(sent.Partition, sent.Variant, response.BaseOffset));
        Count(sent);
        return true;
    }

    private void Count(Sent sent)
    {
        var records = _frames[sent.Partition, sent.Variant].Records;
        Interlocked.Add(ref _records, records);
        Interlocked.Add(ref _bytes, (long)records * _workload.RecordBytes);
    }
}

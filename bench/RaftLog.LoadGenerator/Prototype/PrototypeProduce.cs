using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// The equivalent of <see cref="RawProduce"/> for the prototype, with the same batches and connection count.
/// </summary>
internal sealed class PrototypeProduce : ILoad
{
    private readonly Workload _workload;
    private readonly int[] _ports;
    private readonly byte[][] _frames;
    private readonly int _recordsPerBatch;
    private long _batches;

    internal PrototypeProduce(Workload workload, string bootstrap)
    {
        _workload = workload;
        _ports =
        [
            .. bootstrap
                .Split(',')
                .Select(static address => int.Parse(address.Split(':')[1], CultureInfo.InvariantCulture)),
        ];
        var random = new Random(7);
        var batches = Enumerable
            .Range(0, workload.Partitions)
            .Select(_ => ProduceFrames.Batch(random, workload.RecordBytes, workload.BatchBytes))
            .ToList();
        _recordsPerBatch = new RecordBatchHeader(batches[0]).RecordsCount;
        _frames = [.. batches.Select(static (batch, partition) => PrototypeFrames.Of(partition, batch))];
    }

    public long Records => Volatile.Read(ref _batches) * _recordsPerBatch;

    public Latencies Latencies { get; private set; } = new();

    public async Task DriveAsync(TimeSpan duration)
    {
        (_batches, Latencies) = (0, new Latencies());
        var until = Stopwatch.GetTimestamp() + (long)(duration.TotalSeconds * Stopwatch.Frequency);
        var connections = Enumerable
            .Range(0, _workload.Connections)
            .Select(i => KafkaConnection.RunAsync(() => Work(i, until)));
        foreach (var latencies in await Task.WhenAll(connections))
            Latencies.Add(latencies);
    }

    /// <summary>Nothing can be read from the prototype.</summary>
    public Task<long> VerifyAsync() => Task.FromResult(0L);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Produces round-robin to the partitions that one broker leads, over one connection.</summary>
    private Latencies Work(int turn, long until)
    {
        var latencies = new Latencies();
        var leader = turn % _ports.Length;
        var led = Enumerable.Range(0, _frames.Length).Where(partition => partition % _ports.Length == leader).ToArray();
        using var connection = KafkaConnection.Open(new BrokerAddress("127.0.0.1", _ports[leader], IsTls: false));
        var sentAt = new Queue<long>();
        var frames = new List<ArraySegment<byte>>();
        while (true)
        {
            while (
                sentAt.Count < _workload.InFlight
                && Stopwatch.GetTimestamp() < until
                && Records * _workload.RecordBytes < _workload.BytesMax
            )
            {
                sentAt.Enqueue(Stopwatch.GetTimestamp());
                frames.Add(_frames[led[turn++ % led.Length]]);
            }

            connection.SendAll(frames);
            if (sentAt.Count == 0)
                return latencies;
            do
            {
                connection.Receive();
                latencies.RecordSince(sentAt.Dequeue());
                Interlocked.Increment(ref _batches);
            } while (connection.HasFrame);
        }
    }
}

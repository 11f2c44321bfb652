using System.Diagnostics;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Produces batches at a fixed rate to several tailing consumers. A record counts once per consumer.</summary>
internal sealed class FanOut : ILoad
{
    private const int StepMs = 20;

    private readonly Workload _workload;
    private readonly RawProduce _producer;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _consumers = [];
    private long _received;
    private long _sent;

    internal FanOut(Workload workload, Topic topic)
    {
        _workload = workload;
        var batches = Math.Max(
            1,
            workload.RatePerSecond * (long)workload.RecordBytes / workload.BatchBytes * StepMs / 1000
        );
        _producer = new RawProduce(
            workload with
            {
                BytesMax = batches * workload.BatchBytes,
                Connections = 3,
                InFlight = 1,
            },
            topic
        );
        var everything = Enumerable.Repeat(long.MaxValue, topic.Partitions).ToArray();
        for (var i = 0; i < workload.Consumers; i++)
        {
            var loop = new FetchLoop(topic, (_, batch) =>
                Interlocked.Add(ref _received, new RecordBatchHeader(batch).RecordsCount)
            );
            _consumers.Add(loop.RunAsync(from: null, everything, _stop.Token));
        }
    }

    public long Records { get; private set; }

    public Latencies Latencies { get; private set; } = new();

    public async Task DriveAsync(TimeSpan duration)
    {
        var before = Interlocked.Read(ref _received);
        var sentBefore = _sent;
        Latencies = new Latencies();
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < duration)
        {
            await _producer.DriveAsync(TimeSpan.FromSeconds(10));
            _sent += _producer.Records;
            Latencies.Add(_producer.Latencies);
            var ahead =
                TimeSpan.FromSeconds((_sent - sentBefore) / (double)_workload.RatePerSecond)
                - Stopwatch.GetElapsedTime(start);
            if (ahead > TimeSpan.Zero)
                await Task.Delay(ahead);
        }

        while (Interlocked.Read(ref _received) < _sent * _workload.Consumers)
        {
            if (_consumers.FirstOrDefault(static c => c.IsFaulted) is { } failed)
                await failed;
            await Task.Delay(1);
        }

        Records = Interlocked.Read(ref _received) - before;
    }

    public Task<long> VerifyAsync() => _producer.VerifyAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_consumers);
        _stop.Dispose();
    }
}

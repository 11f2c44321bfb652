using System.Diagnostics;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Fills a topic, then reads it from the beginning repeatedly until the run ends.</summary>
internal sealed class CatchUp : ILoad
{
    private const int TopicBytes = 512 << 20;

    private static readonly TimeSpan FillMax = TimeSpan.FromSeconds(60);

    private readonly Topic _topic;
    private readonly RawProduce _fill;
    private readonly TimeSpan _roundTrip;
    private long[]? _ends;
    private long _records;
    private long _verified;

    internal CatchUp(Workload workload, Topic topic)
    {
        (_topic, _roundTrip) = (topic, workload.RoundTrip);
        _fill = new RawProduce(workload with { BytesMax = TopicBytes, BatchBytes = 64 << 10 }, topic);
    }

    public long Records => Volatile.Read(ref _records);

    public Latencies Latencies { get; } = new();

    public async Task DriveAsync(TimeSpan duration)
    {
        if (_ends is null)
        {
            await _fill.DriveAsync(FillMax);
            _verified = await _fill.VerifyAsync();
            _ends = _fill.Ends();
        }

        _records = 0;
        using var stop = new CancellationTokenSource();
        var reading = ReadAsync(stop.Token);
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < duration && !reading.IsCompleted)
            await reading.WaitAsync(duration).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stop.CancelAsync();
        await reading;
    }

    public Task<long> VerifyAsync() => Task.FromResult(_verified);

    public ValueTask DisposeAsync() => _fill.DisposeAsync();

    private async Task ReadAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var loop = new FetchLoop(_topic, (_, batch) =>
                Interlocked.Add(ref _records, new RecordBatchHeader(batch).RecordsCount)
            )
            {
                RoundTrip = _roundTrip,
            };
            await loop.RunAsync(from: null, _ends!, stop);
        }
    }
}

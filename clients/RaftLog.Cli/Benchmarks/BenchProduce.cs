using System.Threading.Channels;

namespace RaftLog.Cli.Benchmarks;

/// <summary><c>raftlog bench produce</c></summary>
internal sealed class BenchProduce() : WritingBench(
    "produce",
    "Measure the throughput and acknowledgement latency of one producer.",
    (100_000, null, TimeSpan.FromMilliseconds(5)),
    "raftlog bench produce",
    "raftlog bench produce --rate 5000 --size 200 -p 6")
{
    protected override string Kind => "BenchProduce";

    protected override async Task<Row> MeasureAsync(Invocation run, RaftLogClient client, Producer<byte[]?, byte[]> producer, BenchWorkload load)
    {
        // Acknowledgements are ordered only within a partition. The producer's buffer limit bounds these queues.
        var lines = Enumerable.Range(0, load.Partitions).Select(static _ => Channel.CreateUnbounded<(Delivery, long)>(new() { SingleReader = true, SingleWriter = true })).ToList();
        var tally = new BenchStatistics(run.Terminal);
        await ConcurrentLoops.RunAsync([WriteAsync, .. lines.Select(line => (Func<CancellationToken, Task>)(ct => WatchAsync(line.Reader, ct)))], run.Token);
        return tally.ToRow();

        async Task WriteAsync(CancellationToken ct)
        {
            await load.WriteAsync(producer, (partition, delivery, due) => lines[partition].Writer.TryWrite((delivery, due)), ct);
            lines.ForEach(static line => line.Writer.Complete());
        }

        async Task WatchAsync(ChannelReader<(Delivery, long)> line, CancellationToken ct)
        {
            await foreach (var (delivery, due) in line.ReadAllAsync(ct))
            {
                if (delivery.IsCompleted) await delivery;
                else await delivery.AsTask(ct);
                tally.Count(load.RecordBytes, due);
            }
        }
    }
}

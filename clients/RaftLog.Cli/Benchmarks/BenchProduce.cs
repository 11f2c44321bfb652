using System.Threading.Channels;

namespace RaftLog.Cli.Benchmarks;

/// <summary><c>raftlog bench produce</c></summary>
internal sealed class BenchProduce()
    : WritingBench(
        "produce",
        "Measure the throughput and acknowledgement latency of one producer.",
        (100_000, null, TimeSpan.FromMilliseconds(5)),
        "raftlog bench produce",
        "raftlog bench produce --rate 5000 --size 200 -p 6"
    )
{
    protected override string Kind => "BenchProduce";

    protected override async Task<Row> MeasureAsync(
        Invocation run,
        RaftLogClient client,
        Producer<byte[]?, byte[]> producer,
        BenchWorkload workload
    )
    {
        // Acknowledgements are ordered only within a partition. The producer's buffer limit bounds these queues.
        var queues = Enumerable
            .Range(0, workload.Partitions)
            .Select(static _ =>
                Channel.CreateUnbounded<(Delivery, long)>(new() { SingleReader = true, SingleWriter = true })
            )
            .ToList();
        var statistics = new BenchStatistics(run.Terminal);
        await ConcurrentLoops.RunAsync(
            [
                WriteAsync,
                .. queues.Select(queue => (Func<CancellationToken, Task>)(ct => RecordAcksAsync(queue.Reader, ct))),
            ],
            run.Token
        );
        return statistics.ToRow();

        async Task WriteAsync(CancellationToken ct)
        {
            await workload.WriteAsync(
                producer,
                (partition, delivery, due) => queues[partition].Writer.TryWrite((delivery, due)),
                ct
            );
            queues.ForEach(static queue => queue.Writer.Complete());
        }

        async Task RecordAcksAsync(ChannelReader<(Delivery, long)> queue, CancellationToken ct)
        {
            await foreach (var (delivery, due) in queue.ReadAllAsync(ct))
            {
                if (delivery.IsCompleted)
                    await delivery;
                else
                    await delivery.AsTask(ct);
                statistics.Record(workload.RecordBytes, due);
            }
        }
    }
}

namespace RaftLog.Cli.Benchmarks;

/// <summary><c>raftlog bench roundtrip</c></summary>
internal sealed class BenchRoundtrip() : WritingBench(
    "roundtrip",
    "Measure end-to-end latency from producer to consumer at a fixed rate.",
    (10_000, 1000, TimeSpan.Zero),
    "raftlog bench roundtrip",
    "raftlog bench roundtrip --rate 10000 --replicas 3")
{
    protected override string Kind => "BenchRoundtrip";

    protected override async Task<Row> MeasureAsync(Invocation run, RaftLogClient client, Producer<byte[]?, byte[]> producer, BenchWorkload load)
    {
        await using var reader = SizeAndTimeDeserializer.ReaderOf(client, load.Topic);
        var warm = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Row? result = null;
        await ConcurrentLoops.RunAsync([WriteAsync, ReadAsync], run.Token);
        return result!; // set by ReadAsync after the last record

        async Task WriteAsync(CancellationToken ct)
        {
            await warm.Task.WaitAsync(ct);
            await load.WriteAsync(producer, enqueued: null, ct);
        }

        async Task ReadAsync(CancellationToken ct)
        {
            BenchStatistics? tally = null;
            var cold = load.Partitions;
            await foreach (var record in reader.ReadAsync(Position.Earliest, until: null, ct))
            {
                if (tally is null)
                {
                    if (--cold > 0) continue;
                    tally = new BenchStatistics(run.Terminal);
                    warm.SetResult();
                }
                else if (tally.Count(record.Value.Bytes, record.Value.Due) == load.Records)
                {
                    result = tally.ToRow();
                    return;
                }
            }
        }
    }
}

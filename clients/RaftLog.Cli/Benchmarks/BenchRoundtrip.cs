namespace RaftLog.Cli.Benchmarks;

/// <summary><c>raftlog bench roundtrip</c></summary>
internal sealed class BenchRoundtrip()
    : WritingBench(
        "roundtrip",
        "Measure end-to-end latency from producer to consumer at a fixed rate.",
        (10_000, 1000, TimeSpan.Zero),
        "raftlog bench roundtrip",
        "raftlog bench roundtrip --rate 10000 --replicas 3"
    )
{
    protected override string Kind => "BenchRoundtrip";

    protected override async Task<Row> MeasureAsync(
        Invocation run,
        RaftLogClient client,
        Producer<byte[]?, byte[]> producer,
        BenchWorkload workload
    )
    {
        await using var reader = SizeAndTimeDeserializer.CreateReader(run, client, workload.Topic);
        var warmedUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Row? result = null;
        await ConcurrentLoops.RunAsync([WriteAsync, ReadAsync], run.Token);
        return result!; // The result is not null: ReadAsync sets it after the last record.

        async Task WriteAsync(CancellationToken ct)
        {
            await warmedUp.Task.WaitAsync(ct);
            await workload.WriteAsync(producer, enqueued: null, ct);
        }

        async Task ReadAsync(CancellationToken ct)
        {
            BenchStatistics? statistics = null;
            var warmUpRecordsLeft = workload.Partitions;
            await foreach (var record in reader.ReadAsync(Position.Earliest, until: null, ct))
            {
                if (statistics is null)
                {
                    if (--warmUpRecordsLeft > 0)
                        continue;
                    statistics = new BenchStatistics(run.Terminal);
                    warmedUp.SetResult();
                }
                else if (statistics.Record(record.Value.Bytes, record.Value.Due) == workload.Records)
                {
                    result = statistics.ToRow();
                    return;
                }
            }
        }
    }
}

namespace RaftLog.Cli.Benchmarks;

/// <summary><c>raftlog bench consume</c></summary>
internal sealed class BenchConsume : Verb
{
    private readonly Argument<string> _topic = Values.NameArgument(
        "topic",
        "The topic. No consumer group is used, so no offsets are committed."
    );
    private readonly Option<int?> _records = Values.Number(
        "--records",
        "Stop after N records. Default: stop at the end of the topic.",
        1,
        int.MaxValue,
        "-n"
    );

    public BenchConsume()
        : base(
            "consume",
            "Measure the throughput of one consumer.",
            "raftlog bench consume orders",
            "raftlog bench consume orders -n 1000000"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_records);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (client, limit) = (await run.ConnectAsync(), run.Get(_records));
        await client.Admin.DescribeTopicAsync(run.Get(_topic), run.Token);
        await using var reader = SizeAndTimeDeserializer.CreateReader(run, client, run.Get(_topic));
        var statistics = new BenchStatistics(run.Terminal);
        await foreach (var record in reader.ReadAsync(Position.Earliest, Position.End, run.Token))
        {
            if (statistics.Record(record.Key.Bytes + record.Value.Bytes, scheduledAt: null) == limit)
                break;
        }

        run.Output.Item("BenchConsume", statistics.ToRow());
    }
}

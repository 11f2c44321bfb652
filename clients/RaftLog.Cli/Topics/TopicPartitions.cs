namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic partitions</c></summary>
internal sealed class TopicPartitions : Verb
{
    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Option<int?> _total = Values.Number("--total", "The new total number of partitions.", 1);

    public TopicPartitions()
        : base(
            "partitions",
            "Increase a topic's partition count.\nThis cannot be undone, and it changes which partition most keys map to.",
            "raftlog topic partitions orders --total 6"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_total);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topic, total) = (run.Get(_topic), run.Get(_total) ?? throw run.UsageError("--total is missing."));
        var admin = await run.ConnectAdminAsync();
        var before = (await admin.DescribeTopicAsync(topic, run.Token)).Partitions.Count;
        if (total <= before)
            throw new CliException(
                ExitCode.Conflict,
                $"Topic {topic} cannot grow to {DisplayFormat.Count(total, "partition")}.",
                $"It already has {before}.",
                "To reduce the partition count, create a new topic and copy the records: raftlog topic copy"
            );
        await run.ConfirmAndApplyAsync(
            "TopicPartitionsChange",
            new PlannedChange(
                $"permanently increase topic {topic} from {before} to {total} partitions, which changes the partition of new records for most keys",
                $"Topic {topic} now has {total} partitions.",
                new Row
                {
                    { "name", topic },
                    { "before", before },
                    { "after", total },
                },
                () => admin.CreatePartitionsAsync(topic, total, run.Token)
            )
        );
    }
}

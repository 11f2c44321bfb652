namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic partitions</c></summary>
internal sealed class TopicPartitions : Verb
{
    private readonly Argument<string> _topic = Values.Name("topic", "The topic.");
    private readonly Option<int?> _total = Values.Number("--total", "How many it is to have in all.", 1);

    public TopicPartitions()
        : base("partitions", "Give a topic more partitions.\nThey cannot be taken away again, and most keys belong to another partition from then on.", "raftlog topic partitions orders --total 6")
    {
        Add(_topic, NameKind.Topic);
        Add(_total);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topic, total) = (run.Get(_topic), run.Get(_total) ?? throw run.WrongUse("--total is missing."));
        var admin = (await run.ConnectAsync()).Admin;
        var before = (await admin.DescribeTopicAsync(topic, run.Token)).Partitions.Count;
        if (total <= before)
            throw new CliException(ExitCode.Conflict, $"Topic {topic} cannot grow to {DisplayFormat.Count(total, "partition")}.", $"It has {before}.", "For fewer, make a new topic and fill it: raftlog topic copy");
        await run.ConfirmAndApplyAsync("TopicPartitionsChange", new Change(
            $"take topic {topic} from {before} to {total} partitions for good, and so send most keys to another partition than their earlier records",
            $"Topic {topic} has {total} partitions.",
            new Row { { "name", topic }, { "before", before }, { "after", total } },
            () => admin.CreatePartitionsAsync(topic, total, run.Token)));
    }
}

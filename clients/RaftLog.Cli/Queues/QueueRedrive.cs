namespace RaftLog.Cli.Queues;

/// <summary><c>raftlog queue redrive</c></summary>
internal sealed class QueueRedrive : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The share group.");
    private readonly Option<int?> _count = Values.Number("--count", "Send at most N dead letters.", 1);

    public QueueRedrive()
        : base(
            "redrive",
            "Send a share group's dead letters back to their topics.\nThey become new records, which every group of those topics receives. The group GROUP.redrive remembers the letters that were sent.",
            "raftlog queue redrive mailers",
            "raftlog queue redrive mailers --count 1"
        )
    {
        Add(_group, NameKind.Group);
        Add(_count);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (group, client) = (run.Get(_group), await run.ConnectAsync());
        await ShareGroups.DescribeAsync(run, client.Admin, group);
        var topic = await ShareGroups.DeadLetterTopicAsync(run, client.Admin, group)
            ?? throw new CliException(
                ExitCode.NotFound,
                "Nothing was sent.",
                $"Group {group} has no dead-letter topic.",
                "Set one up with: raftlog queue create --help"
            );
        var letters = await DeadLetterRedrive.PlanAsync(run, client, group, topic);
        var count = await letters.ReadAsync().Take(run.Get(_count) ?? int.MaxValue).CountAsync(run.Token);
        var summary = $"{DisplayFormat.Count(count, "dead letter")} of group {group} from {topic}";
        var row = new Row
        {
            { "group", group },
            { "deadLetters", topic },
            { "letters", count },
        };
        var change = new Change($"send back {summary}", $"Sent back {summary}.", row, () => letters.SendAsync(count));
        await (count == 0 ? run.ApplyAsync("QueueRedrive", change) : run.ConfirmAndApplyAsync("QueueRedrive", change));
    }
}

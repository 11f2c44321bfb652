namespace RaftLog.Cli.Queues;

/// <summary><c>raftlog queue describe</c></summary>
internal sealed class QueueDescribe : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The share group.");

    public QueueDescribe()
        : base(
            "describe",
            "Show a share group's members, and its unfinished records by partition.",
            "raftlog queue describe mailers"
        ) => Add(_group, NameKind.Group);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var group = await ShareGroups.DescribeAsync(run, admin, run.Get(_group));
        var offsets = await ShareGroups.ListOffsetsAsync(run, admin, group.GroupId, run.Token);
        var members = group.Members.Select(static m => new Row
        {
            { "member", m.MemberId },
            { "client", m.ClientId },
            { "host", m.Host },
            { "partitions", m.Partitions.Count },
        });
        var partitions = offsets.Select(static p =>
            new Row
            {
                { "topic", p.Key.Topic },
                { "partition", p.Key.Partition },
                { "start", p.Value?.StartOffset },
            }.WithCounts([p.Value])
        );
        var row = new Row { { "group", group.GroupId }, { "state", group.State } }.WithCounts([.. offsets.Values]);
        await row.WithDeadLettersAsync(run, admin, group.GroupId);
        row.Add("unusedSince", group.UnusedSince);
        row.Add("members", Cell.Table(members));
        row.Add("partitions", Cell.Table(partitions));
        run.Output.Item("Queue", row);
    }
}

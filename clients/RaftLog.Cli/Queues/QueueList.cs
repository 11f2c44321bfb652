using RaftLog.Cli.Status;

namespace RaftLog.Cli.Queues;

/// <summary><c>raftlog queue list</c></summary>
internal sealed class QueueList : Verb
{
    private readonly Option<TimeSpan?> _unusedFor = Values.Duration(
        "--unused-for",
        "List only the groups that have had no members for this long, for example 7d."
    );

    public QueueList()
        : base(
            "list",
            "List the share groups and their unfinished records.",
            "raftlog queue list",
            "raftlog queue list --unused-for 7d"
        )
    {
        Aliases.Add("ls");
        Add(_unusedFor);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var unusedFor = run.Get(_unusedFor);
        var visibility = unusedFor is null ? ColumnVisibility.Wide : ColumnVisibility.Always;
        var groups = await ClusterQueries.ListGroupsAsync(run, admin);
        var rows = await ConcurrentQueries.ForEachAsync(
            run,
            groups.Where(static group => group.Type == "share").ToList(),
            RowOfAsync
        );
        run.Output.List(
            "QueueList",
            [.. rows.OfType<Row>()],
            unusedFor is null
                ? "There are no share groups that you are authorized to describe."
                : "No share group is known to have been unused for that long."
        );

        async Task<Row?> RowOfAsync(GroupListing group)
        {
            var described = await BestEffortQuery.RunAsync(run, $"group {group.GroupId}", ct =>
                admin.DescribeGroupAsync(group.GroupId, ct)
            );
            if (unusedFor is not null && !(DateTimeOffset.UtcNow - described?.UnusedSince >= unusedFor))
                return null;
            var offsets = await BestEffortQuery.RunAsync(run, $"the offsets of group {group.GroupId}", ct =>
                ShareGroups.ListOffsetsAsync(run, admin, group.GroupId, ct)
            );
            var topics = offsets?.Keys.Select(static partition => partition.Topic).Distinct() ?? [];
            var row = new Row
            {
                { "group", group.GroupId },
                { "state", group.State },
                { "topics", Cell.List(topics) },
            }.WithCounts([.. (offsets ?? []).Values]);
            await row.WithDeadLettersAsync(run, admin, group.GroupId);
            row.Add("unusedSince", described?.UnusedSince, visibility);
            return row;
        }
    }
}

using RaftLog.Cli.Status;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group list</c></summary>
internal sealed class GroupList : Verb
{
    public GroupList()
        : base(
            "list",
            "List the consumer groups that you are authorized to describe, with their lag.",
            "raftlog group list"
        ) => Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var listed = await ClusterQueries.ListGroupsAsync(run, client.Admin);
        var groups =
            run.Terminal.IsQuiet && run.Output.IsHumanReadable
                ? listed.Select(static group => new GroupProgress(group, null, []))
                : await new GroupLagReader(run, client).SummarizeAsync(listed);
        List<Row> rows = [];
        foreach (var (listing, members, lags) in groups)
        {
            var row = new Row
            {
                { "group", listing.GroupId },
                { "state", listing.State },
                { "protocol", listing.Type },
                { "members", members },
            }.WithLag(lags);
            row.Add("topics", Cell.List(lags.Select(static p => p.Name.Topic).Distinct()), ColumnVisibility.Wide);
            rows.Add(row);
            LagColumns.WarnOfRetention(run, listing.GroupId, lags);
        }

        run.Output.List("GroupList", rows, "There are no groups that you are authorized to describe.");
    }
}

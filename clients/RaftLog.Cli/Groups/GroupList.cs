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
        var rows = groups.Select(static group => new Row
        {
            { "group", group.Listing.GroupId },
            { "state", group.Listing.State },
            { "protocol", group.Listing.Type },
            { "members", group.Members },
            { "lag", group.Lag },
            {
                "topics",
                Cell.List(group.Partitions.Select(static p => p.Name.Topic).Distinct()),
                ColumnVisibility.Wide
            },
        });
        run.Output.List("GroupList", rows, "There are no groups that you are authorized to describe.");
    }
}

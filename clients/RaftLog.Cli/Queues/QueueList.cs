using RaftLog.Cli.Status;

namespace RaftLog.Cli.Queues;

/// <summary><c>raftlog queue list</c></summary>
internal sealed class QueueList : Verb
{
    public QueueList()
        : base("list", "List the share groups and their unfinished records.", "raftlog queue list") =>
        Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        List<Row> rows = [];
        var groups = await ClusterQueries.ListGroupsAsync(run, admin);
        foreach (var group in groups.Where(static group => group.Type == "share"))
        {
            var offsets = await BestEffortQuery.RunAsync(run, $"the offsets of group {group.GroupId}", ct =>
                ShareGroups.ListOffsetsAsync(run, admin, group.GroupId, ct)
            );
            var topics = offsets?.Keys.Select(static partition => partition.Topic).Distinct() ?? [];
            rows.Add(
                new Row
                {
                    { "group", group.GroupId },
                    { "state", group.State },
                    { "topics", Cell.List(topics) },
                }.WithCounts([.. (offsets ?? []).Values])
            );
            await rows[^1].WithDeadLettersAsync(run, admin, group.GroupId);
        }

        run.Output.List("QueueList", rows, "There are no share groups that you are authorized to describe.");
    }
}

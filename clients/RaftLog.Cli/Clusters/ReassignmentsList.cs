using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster reassignments list</c></summary>
internal sealed class ReassignmentsList : Verb
{
    public ReassignmentsList()
        : base("list", "List ongoing partition reassignments.", "raftlog cluster reassignments list") =>
        Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        run.Output.List(
            "MoveList",
            ClusterRows.Reassignments(await ClusterQueries.RunAsync(run, admin, admin.ListReassignmentsAsync)),
            "No reassignments are in progress."
        );
    }
}

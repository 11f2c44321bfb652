namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster reassignments list</c></summary>
internal sealed class ReassignmentsList : Verb
{
    public ReassignmentsList()
        : base("list", "List ongoing partition reassignments.", "raftlog cluster reassignments list") =>
        Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run) =>
        run.Output.List(
            "MoveList",
            ClusterRows.Reassignments(await (await run.ConnectAsync()).Admin.ListReassignmentsAsync(run.Token)),
            "No reassignments are in progress."
        );
}

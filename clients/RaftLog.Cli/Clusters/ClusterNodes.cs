using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster nodes</c></summary>
internal sealed class ClusterNodes()
    : Verb(
        "nodes",
        "List the brokers with their voter status, partition counts and disk usage.",
        "raftlog cluster nodes",
        "raftlog cluster nodes -o wide"
    )
{
    internal override async Task RunAsync(Invocation run)
    {
        var snapshot = await ClusterStateSnapshot.TakeAsync(await run.ConnectAdminAsync(), run.Token);
        snapshot.Status.WarnIfStale(run);
        run.Output.List("NodeList", ClusterRows.Nodes(snapshot), "No broker has registered yet.");
    }
}

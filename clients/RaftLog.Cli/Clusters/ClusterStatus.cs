using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster status</c></summary>
internal sealed class ClusterStatus() : Verb("status", "Show the cluster at a glance.", "raftlog cluster status")
{
    internal override async Task RunAsync(Invocation run)
    {
        var snapshot = await ClusterStateSnapshot.TakeAsync(await run.ConnectAdminAsync(), run.Token);
        snapshot.Status.WarnIfStale(run);
        run.Output.Item("ClusterStatus", ClusterRows.Status(snapshot));
        if (run.Output.IsHumanReadable && new Diagnosis(snapshot).Findings.Count > 0)
            run.Terminal.WriteInfo(run.WithConnectionFlags("To see what is wrong: raftlog cluster health"));
    }
}

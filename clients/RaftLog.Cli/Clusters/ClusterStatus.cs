namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster status</c></summary>
internal sealed class ClusterStatus() : Verb("status", "Show the cluster at a glance.", "raftlog cluster status")
{
    internal override async Task RunAsync(Invocation run)
    {
        var survey = await ClusterStateSnapshot.TakeAsync((await run.ConnectAsync()).Admin, run.Token);
        run.Output.Item("ClusterStatus", ClusterRows.Status(survey));
        if (run.Output.IsForPeople && new Diagnosis(survey).Findings.Count > 0) run.Terminal.Note(run.Advise("To see what is wrong: raftlog cluster health"));
    }
}

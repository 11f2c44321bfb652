using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters.Balancing;

/// <summary><c>raftlog cluster balancer status</c></summary>
internal sealed class ShowBalancerStatus()
    : Verb(
        "status",
        "Show the balancer's current activity or obstacle, and its settings.",
        "raftlog cluster balancer status"
    )
{
    internal override async Task RunAsync(Invocation run)
    {
        var snapshot = await ClusterStateSnapshot.TakeAsync(await run.ConnectAdminAsync(), run.Token);
        var status = snapshot.RequireStatus();
        status.WarnIfStale(run);
        run.Output.Item(
            "BalancerStatus",
            new Row
            {
                { "state", status.Balancer?.State ?? "unknown" },
                { "detail", status.Balancer?.Detail ?? "The controller did not respond." },
                { "reassignments", snapshot.Reassignments?.Count },
                { "reassignmentsMax", status.BalancerSettings?.ReassignmentsMax },
                { "brokerDownTimeoutMs", (long?)status.BalancerSettings?.DownTimeout.TotalMilliseconds },
                { "excluded", Cell.List(status.Excluded ?? []) },
            }
        );
    }
}

using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary><c>raftlog cluster maintenance status</c></summary>
internal sealed class MaintenanceStatus()
    : Verb(
        "status",
        "Show each broker's maintenance mode, leader count and restart safety.",
        "raftlog cluster maintenance status"
    )
{
    internal override async Task RunAsync(Invocation run)
    {
        var snapshot = await ClusterStateSnapshot.TakeAsync(
            await run.ConnectAdminAsync(),
            RestartSafety.Query,
            run.Token
        );
        snapshot.RequireStatus().WarnIfStale(run);
        run.Output.List(
            "MaintenanceStatus",
            snapshot.Cluster.Brokers.Select(broker => new Row
            {
                { "broker", broker.Id },
                { "maintenance", snapshot.BrokerInMaintenance == broker.Id },
                { "leaders", snapshot.Partitions.Count(p => p.State.Leader == broker.Id) },
                { "safeToStop", RestartSafety.Of(snapshot, broker.Id).IsSafe },
            }),
            "No broker has registered yet."
        );
    }
}

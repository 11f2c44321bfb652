using RaftLog.Configs;

namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary><c>raftlog cluster maintenance disable</c></summary>
internal sealed class MaintenanceDisable()
    : NodeVerb(
        "disable",
        "End a broker's maintenance mode, so that its preferred leaderships return.",
        "raftlog cluster maintenance disable 2"
    )
{
    protected override Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        snapshot.RequireStatus();
        snapshot.RequireController();
        return run.ApplyAsync(
            "MaintenanceDisable",
            new PlannedChange(
                $"end the maintenance mode of broker {broker.Id}",
                $"Broker {broker.Id} is out of maintenance mode.",
                new Row { { "broker", broker.Id } },
                () =>
                    BrokerSwitches.SetAsync(admin, broker.Id, OperationsConfigs.MaintenanceMode, isOn: false, run.Token)
            )
        );
    }
}

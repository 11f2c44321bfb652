using RaftLog.Configs;

namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary><c>raftlog cluster maintenance enable</c></summary>
internal sealed class MaintenanceEnable : NodeVerb
{
    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "Wait until the broker is safe to stop, instead of failing.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Skip the restart check, for example to move leaderships off a failing broker.",
    };

    public MaintenanceEnable()
        : base(
            "enable",
            "Move all leaderships off a broker, and wait until it is safe to stop.\nThe broker keeps its replicas, and stays in maintenance mode across restarts.",
            "raftlog cluster maintenance enable 2 --wait"
        )
    {
        Add(_wait);
        Add(_force);
    }

    protected override async Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        var (id, waits) = (broker.Id, run.Get(_wait) && !run.IsDryRun);
        snapshot = await RestartSafety.WaitAsync(run, admin, now => waits ? BlockerOf(now) : null);
        var safety = RestartSafety.Of(snapshot, id);
        snapshot.RequireController();
        if (snapshot.BrokerInMaintenance is { } other && other != id)
            throw CliException.Unchanged(
                $"Broker {other} is already in maintenance mode, and only one broker at a time may be.",
                $"When its work is done: raftlog cluster maintenance disable {other}"
            );
        if (BlockerOf(snapshot) is { } blocker)
            throw CliException.Unchanged(
                $"Broker {id} is not safe to stop: {blocker}.",
                "Add --wait, or find the cause: raftlog cluster health"
            );

        run.Terminal.WriteLines(safety.Warnings);
        var leaders = TransferableLeaders(snapshot, id);
        var state = run.Get(_force) || snapshot.IsDown(broker) ? "" : ", and is safe to stop";
        await run.ApplyAsync(
            "MaintenanceEnable",
            new PlannedChange(
                $"put broker {id} in maintenance mode, and transfer {DisplayFormat.Count(leaders, "leadership")}",
                run.WithConnectionFlags(
                    $"Broker {id} is in maintenance mode{state}. Afterwards: raftlog cluster maintenance disable {id}"
                ),
                new Row { { "broker", id }, { "leaderChanges", leaders } },
                async () =>
                {
                    await BrokerSwitches.SetAsync(admin, id, OperationsConfigs.MaintenanceMode, isOn: true, run.Token);
                    await RestartSafety.WaitAsync(run, admin, now => PendingTransfer(now, id) ?? BlockerOf(now));
                }
            )
        );

        // Maintenance mode for a broker that is already down only keeps the balancer from replacing it.
        string? BlockerOf(ClusterStateSnapshot now) =>
            run.Get(_force) || now.IsDown(now.BrokerOf(id)) || RestartSafety.Of(now, id).Blockers is not [var first, ..]
                ? null
                : first;
    }

    private static string? PendingTransfer(ClusterStateSnapshot snapshot, int broker) =>
        snapshot.BrokerInMaintenance != broker ? $"broker {broker} is not in maintenance mode"
        : TransferableLeaders(snapshot, broker) is > 0 and var left
            ? $"broker {broker} still leads {DisplayFormat.Count(left, "partition")}"
        : snapshot.Quorum is { Voters.Count: > 1 } quorum && quorum.Leader == broker
            ? $"broker {broker} is still the controller"
        : null;

    private static int TransferableLeaders(ClusterStateSnapshot snapshot, int broker) =>
        snapshot.Partitions.Count(p => p.State.Leader == broker && p.State.InSyncReplicas.Count > 1);
}

using RaftLog.Admin;
using RaftLog.Admin.Planning;
using RaftLog.Configs;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node drain</c></summary>
internal sealed class NodeDrain()
    : NodeVerb(
        "drain",
        "Reassign a broker's replicas and witnesses, and remove it from the metadata voters.\nWaits for completion. The broker may be down. For a restart, use maintenance mode instead.",
        "raftlog cluster node drain 4"
    )
{
    protected override BrokerDescription BrokerOf(ClusterStateSnapshot snapshot, int id) =>
        snapshot.FindRemovedBrokers().Contains(id) ? new() { Id = id, IsFenced = true } : snapshot.BrokerOf(id);

    protected override async Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        var (id, isRegistered) = (broker.Id, snapshot.Cluster.Brokers.Contains(broker));
        var vote = await VoterPlanner.PlanAsync(admin, snapshot, id, run.Token);
        snapshot.RequireAllTopics();
        var placement = PlanDrain(snapshot, broker);

        var runner = new ReassignmentRunner(snapshot, placement.Reassignments) { DrainedBroker = id };
        var leaving = PartitionsOn(snapshot, id).ToList();

        run.Terminal.WriteLines(runner.Warnings);

        // Warn about empty target brokers: the plan cannot distinguish a new broker from a broker that was just
        // drained.
        run.Terminal.WriteInfo(
            runner.EmptyTargets.Select(static target =>
                $"This drain will reassign replicas to broker {target}, which is empty. If you plan to remove that broker too, stop it first."
            )
        );

        if (placement.WitnessesOn(id) is > 0 and var witnesses)
            run.Terminal.WriteInfo(
                $"Broker {id} keeps {DisplayFormat.Count(witnesses, "witness", "witnesses")}, because no other broker is available. Without broker {id}, those partitions survive no further failure."
            );

        var moving =
            runner.Reassignments.Count > 0 ? $"reassign {runner.Summary}"
            : leaving.Count > 0 ? "wait for the ongoing reassignments"
            : "reassign nothing";
        var next = $" {(broker.IsFenced ? "Now run" : "Stop it, then run")}: raftlog cluster node remove {id}";
        var change = new PlannedChange(
            $"drain broker {id}: {moving}{(vote is null ? "" : $", and {vote.Plan}")}",
            run.WithConnectionFlags($"Broker {id} is drained.{(isRegistered ? next : "")}"),
            new Row
            {
                { "broker", id },
                { "vote", vote?.ToRow() },
                { "moves", runner.Table },
            },
            async () =>
            {
                // Otherwise the balancer would refill the broker.
                if (isRegistered && snapshot.Status?.BalancerSettings is { IsEnabled: true })
                    await BrokerSwitches.SetAsync(admin, id, OperationsConfigs.BalancerExclude, isOn: true, run.Token);
                await runner.RunAsync(run, admin, leaving);

                // The reassignments may have taken hours, so the topics and the voters may have changed.
                var now = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
                RequireNoNewReplicas(now, id, leaving);
                if (vote is not null && VoterPlanner.PlanAgain(now, vote) is { } removal)
                    await removal.RunAsync(admin, run.Token);
            }
        );
        await run.ConfirmAndApplyAsync("NodeDrain", change);
    }

    private static IEnumerable<TopicPartition> PartitionsOn(ClusterStateSnapshot snapshot, int broker) =>
        snapshot.Partitions.Where(p => p.State.Replicas.Contains(broker)).Select(static p => p.Name);

    private static void RequireNoNewReplicas(ClusterStateSnapshot now, int broker, List<TopicPartition> drained)
    {
        if (PartitionsOn(now, broker).Except(drained).ToList() is [_, ..] added)
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {broker} is not drained yet.",
                $"It got new replicas during the drain: {Phrases.List(added.Select(static name => $"{name}"))}.",
                $"raftlog cluster node drain {broker}"
            );
    }

    private static Placement PlanDrain(ClusterStateSnapshot snapshot, BrokerDescription broker)
    {
        var (id, placement) = (broker.Id, snapshot.NewPlacement());
        if (placement.Drain(id).UserTopicsFirst(static p => p.Name).FirstOrDefault() is { } stuck)
            throw CliException.Unchanged(
                $"Partition {stuck.Name} needs {DisplayFormat.Count(stuck.Replicas.Count, "replica")}, but too few running brokers are available.",
                snapshot.IsDown(broker)
                        ? $"Start another broker first. Or start broker {id} again, with an empty data directory if its data is lost."
                    : snapshot.Status is null ? "Start another broker first. A restart does not require draining."
                    : $"To remove the broker, start another broker first. To only restart it: raftlog cluster maintenance enable {id} --wait"
            );
        return placement;
    }
}

using RaftLog.Admin;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster rebalance</c></summary>
internal sealed class ClusterRebalance : Verb
{
    private readonly Option<string[]> _topics = Values.Repeatable(
        "--topic",
        "TOPIC",
        "Rebalance only this topic; can be repeated.",
        Values.NotEmpty
    );
    private readonly Option<int?> _replicas = Values.Number(
        "--replicas",
        "Set the replication factor of these topics.",
        1,
        short.MaxValue,
        "-r"
    );
    private readonly Option<bool> _leadersOnly = new("--leaders-only")
    {
        Description = "Rebalance only leaders, without copying data.",
    };

    public ClusterRebalance()
        : base(
            "rebalance",
            "Spread replicas and leaders evenly over the racks and brokers, and wait for completion.",
            "raftlog cluster rebalance --topic orders --replicas 3",
            "raftlog cluster rebalance --leaders-only --dry-run"
        )
    {
        Add(_topics, NameKind.Topic);
        Add(_replicas);
        Add(_leadersOnly);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topics, replicas) = (run.Get(_topics), run.Get(_replicas));
        if (replicas is not null && topics.Length == 0)
            throw run.UsageError("--replicas needs a --topic.");
        if (replicas is not null && run.Get(_leadersOnly))
            throw run.UsageError("--replicas cannot be combined with --leaders-only.");
        var admin = await run.ConnectAdminAsync();
        foreach (var topic in topics)
            await admin.DescribeTopicAsync(topic, run.Token);
        var snapshot = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
        snapshot.RequireController();
        await RebalanceAsync(run, admin, snapshot);
    }

    private async Task RebalanceAsync(Invocation run, AdminClient admin, ClusterStateSnapshot snapshot)
    {
        var (topics, replicas) = (run.Get(_topics), run.Get(_replicas));
        var partitions = snapshot.Partitions.Where(p => topics.Length == 0 || topics.Contains(p.Name.Topic)).ToList();

        var runner = new ReassignmentRunner(
            snapshot,
            Plan(snapshot, topics, replicas, run.Get(_leadersOnly)).Reassignments
        );
        var planned = runner.Planned;

        RequireRunningBrokers(snapshot, replicas is null ? null : partitions.SelectMany(TargetOf));
        var moving = partitions
            .Select(static p => p.Name)
            .Where(name => snapshot.Reassignments?.ContainsKey(name) == true)
            .ToList();
        var needingElection = partitions
            .Where(p => p.State.Leader >= 0 && p.State.Leader != TargetOf(p)[0])
            .Where(p => snapshot.Running.Any(broker => broker.Id == TargetOf(p)[0]))
            .Select(static p => p.Name)
            .ToList();
        var vote =
            topics.Length == 0 && !run.Get(_leadersOnly) && snapshot.Status is not null
                ? VoterPlanner.PlanRackSpread(snapshot)
                : null;
        var row = new Row
        {
            { "leaderChanges", needingElection.Count },
            { "vote", vote?.ToRow() },
            { "moves", runner.Table },
        };
        if (planned.Count + moving.Count + needingElection.Count == 0 && vote is null)
        {
            await run.ApplyAsync(
                "ClusterRebalance",
                new PlannedChange(
                    "change nothing: replicas and leaders are already balanced",
                    "Replicas and leaders are already balanced.",
                    row,
                    static () => Task.CompletedTask
                )
            );
            return;
        }

        run.Terminal.WriteLines(runner.Warnings);
        var leaders = DisplayFormat.Count(needingElection.Count, "leader");
        await run.ConfirmAndApplyAsync(
            "ClusterRebalance",
            new PlannedChange(
                $"{(vote is null ? "" : "spread the metadata voters over the racks, ")}reassign {runner.Summary}, and change {leaders}",
                $"Reassigned {DisplayFormat.Count(planned.Keys.Union(moving).Count(), "partition")}, and changed {leaders}.{(vote is null ? "" : " Spread the metadata voters over the racks.")}",
                row,
                async () =>
                {
                    if (vote is not null)
                        await SpreadVotersAsync(admin, run.Token);
                    await runner.RunAsync(run, admin, moving);
                    await admin.ElectPreferredLeadersAsync(needingElection, run.Token);
                }
            )
        );

        IReadOnlyList<int> TargetOf((TopicPartition Name, PartitionDescription State) p) =>
            planned.GetValueOrDefault(p.Name) ?? snapshot.TargetReplicasOf(p.Name, p.State);
    }

    private static Placement Plan(ClusterStateSnapshot snapshot, string[] topics, int? replicas, bool isLeadersOnly)
    {
        if (snapshot.BrokerInMaintenance is { } inMaintenance)
            throw CliException.Unchanged(
                $"Broker {inMaintenance} is in maintenance mode, and accepts no leaderships.",
                $"When its work is done: raftlog cluster maintenance disable {inMaintenance}"
            );

        // A partition that went offline with a removed broker must not keep the others from being repaired.
        var removed = snapshot.FindRemovedBrokers();
        var placement = snapshot.NewPlacement(topics, state => state.Leader >= 0 || !removed.Overlaps(state.Replicas));
        if (replicas is { } count && !placement.TrySetReplicationFactor(count))
            throw CliException.Unchanged(
                $"A replication factor of {count} needs {count} running brokers, and the cluster has {snapshot.Running.Count()}.",
                "Start another broker, or choose a lower --replicas."
            );
        if (!isLeadersOnly)
        {
            if (placement.Drain(removed).UserTopicsFirst(static p => p.Name).FirstOrDefault() is { } stuck)
                throw CliException.Unchanged(
                    $"Partition {stuck.Name} has a replica on a removed broker, and no other broker can take it.",
                    "Start another broker, or lower the replication factor with --topic and --replicas."
                );
            placement.SpreadRacks();
            placement.BalanceReplicas();
        }

        placement.BalanceLeaders();
        return placement;
    }

    /// <summary>
    /// With a broker down, the plan could remove live replicas and rely on offline ones. A lower replication factor is
    /// safe if the <paramref name="used"/> brokers run.
    /// </summary>
    private static void RequireRunningBrokers(ClusterStateSnapshot snapshot, IEnumerable<int>? used)
    {
        if (
            snapshot.Cluster.Brokers.FirstOrDefault(broker =>
                snapshot.IsDown(broker) && (used is null || used.Contains(broker.Id))
            ) is
            { } down
        )
            throw CliException.Unchanged(
                $"Broker {down.Id} is down.",
                $"Start the broker. {snapshot.AdviceIfLost(down.Id)}"
            );
    }

    /// <summary>
    /// Plans each replacement from the current voters, because five voters may need two replacements.
    /// </summary>
    private static async Task SpreadVotersAsync(AdminClient admin, CancellationToken ct)
    {
        while (VoterPlanner.PlanRackSpread(await ClusterStateSnapshot.TakeAsync(admin, ct)) is { } vote)
            await vote.RunAsync(admin, ct);
    }
}

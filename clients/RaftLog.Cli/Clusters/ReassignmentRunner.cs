using System.Diagnostics;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary>
/// Displays and executes a reassignment plan. The cluster continues the reassignments if this program exits.
/// </summary>
internal sealed class ReassignmentRunner
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum wait for a completed reassignment to appear in broker metadata.</summary>
    private static readonly TimeSpan MetadataPropagationTimeout = TimeSpan.FromSeconds(30);

    private readonly ClusterStateSnapshot _snapshot;

    /// <exception cref="CliException">A partition has no leader to copy from, or the copies do not fit.</exception>
    internal ReassignmentRunner(ClusterStateSnapshot snapshot, IEnumerable<PlannedReassignment> moves)
    {
        (_snapshot, Reassignments) = (snapshot, [.. moves]);
        Planned = Reassignments.ToDictionary(static move => move.Partition, static move => move.To);
        var leaderless = snapshot
            .Partitions.Where(static p => p.State.Leader < 0)
            .Select(static p => p.Name)
            .ToHashSet();
        if (Reassignments.FirstOrDefault(move => move.Copies > 0 && leaderless.Contains(move.Partition)) is { } stuck)
            throw CliException.Unchanged(
                $"Partition {stuck.Partition} has no leader to copy it from.",
                "raftlog cluster health"
            );
        RequireRoom();
    }

    internal IReadOnlyList<PlannedReassignment> Reassignments { get; }

    /// <summary>
    /// The broker that the plan drains, if any. Every placement without that broker then counts as the target, because
    /// the balancer may change the placement as soon as the reassignments have completed.
    /// </summary>
    internal int? DrainedBroker { get; init; }

    /// <summary>The target replicas of each partition in <see cref="Reassignments"/>.</summary>
    internal IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> Planned { get; }

    /// <summary>For example <c>6 partitions, copying 1.5 GiB</c>.</summary>
    internal string Summary =>
        $"{DisplayFormat.Count(Reassignments.Count, "partition")}, copying {(Reassignments.Any(static move => move.Copies > 0) ? DisplayFormat.Bytes(Reassignments.Sum(BytesOf) ?? 0) : "nothing")}";

    internal Cell Table =>
        Cell.Table(
            Reassignments.Select(move => new Row
            {
                { "topic", move.Partition.Topic },
                { "partition", move.Partition.Partition },
                { "from", Cell.List(move.From) },
                { "to", Cell.List(move.To) },
                { "witness", move.ChangesWitness ? move.Witness : null },
                { "copyBytes", Cell.Bytes(BytesOf(move)) },
            })
        );

    /// <summary>Target brokers that currently have no replicas.</summary>
    internal IEnumerable<int> EmptyTargets =>
        Reassignments
            .SelectMany(static move => move.To)
            .Except(_snapshot.Partitions.SelectMany(static p => p.State.Replicas))
            .Order();

    /// <summary>The risks to show before the plan is confirmed.</summary>
    internal IEnumerable<string> Warnings
    {
        get
        {
            var exposed = Reassignments
                .Where(move =>
                    _snapshot.Status.Find(move.Partition)?.Witness is { } witness
                    && move.To.Except(move.From).Contains(witness)
                )
                .Select(static move => $"{move.Partition}")
                .ToList();
            if (exposed.Count > 0)
                yield return $"Warning: a new replica replaces the witness of {Phrases.List(exposed)}. Until it has caught up, the failure of one broker takes such a partition offline. Do not restart a broker meanwhile.";
        }
    }

    /// <summary>Starts the reassignments and waits for them to complete.</summary>
    /// <param name="run">The current invocation.</param>
    /// <param name="admin">The cluster's admin client.</param>
    /// <param name="earlier">Partitions whose earlier reassignments are also awaited.</param>
    /// <exception cref="CliException">The balancer or another client changed a reassignment.</exception>
    internal async Task RunAsync(Invocation run, AdminClient admin, IEnumerable<TopicPartition> earlier)
    {
        var witnesses = Reassignments.ToDictionary(static move => move.Partition, static move => move.Witness);
        await admin.ReassignPartitionsAsync(Planned, partition => witnesses[partition], run.Token);
        var awaited = Planned.Keys.Concat(earlier).ToHashSet();
        if (awaited.Count > 0)
            run.Terminal.WriteInfo(
                run.WithConnectionFlags(
                    "The reassignments continue if you stop this command. To see them: raftlog cluster reassignments list"
                )
            );
        while ((await admin.ListReassignmentsAsync(run.Token)).Keys.Count(awaited.Contains) is > 0 and var left)
        {
            run.Terminal.Progress(() =>
                $"{awaited.Count - left} of {DisplayFormat.Count(awaited.Count, "partition")} reassigned"
            );
            await Task.Delay(PollInterval, run.Token);
        }

        var ended = Stopwatch.GetTimestamp();
        while (
            (
                FindMisplaced(awaited, await admin.DescribeTopicsAsync(run.Token).ToListAsync(run.Token))
                ?? await FindMisplacedWitnessAsync(admin, run.Token)
            )
                is { } misplaced
        )
        {
            if (Stopwatch.GetElapsedTime(ended) > MetadataPropagationTimeout)
                throw await ExplainAsync(misplaced, admin, run.Token);
            await Task.Delay(PollInterval, run.Token);
        }
    }

    /// <summary>
    /// Returns a partition whose replicas differ from the target of this plan or of its earlier reassignment, or null
    /// if there is none.
    /// </summary>
    internal TopicPartition? FindMisplaced(IReadOnlySet<TopicPartition> awaited, IReadOnlyList<TopicDescription> topics)
    {
        var targets = _snapshot.Partitions.ToDictionary(
            static p => p.Name,
            p => _snapshot.TargetReplicasOf(p.Name, p.State)
        );
        foreach (
            var (name, state) in (_snapshot with { Topics = topics }).Partitions.Where(p => awaited.Contains(p.Name))
        )
        {
            // The cluster does not report the target replica order of an earlier reassignment, so ignore the order for
            // those partitions.
            var isThere =
                DrainedBroker is { } drained ? !state.Replicas.Contains(drained)
                : Planned.TryGetValue(name, out var replicas) ? replicas.SequenceEqual(state.Replicas)
                : targets[name].Order().SequenceEqual(state.Replicas.Order());
            if (!isThere)
                return name;
        }

        return null;
    }

    private static async Task<CliException> ExplainAsync(
        TopicPartition misplaced,
        AdminClient admin,
        CancellationToken ct
    )
    {
        var status = await LiveStatus.ReadAsync(admin, new StatusQuery(misplaced.Topic, Brokers: true), ct);
        var (reason, advice) = status?.BalancerSettings is { IsEnabled: true }
            ? (
                "The balancer is enabled, and moves replicas that are uneven or share a rack. Another client may also have changed the reassignment.",
                "To keep a placement of your own, first run: raftlog cluster balancer disable"
            )
            : ("Another client cancelled or changed its reassignment.", "Run the command again.");
        return new(ExitCode.Conflict, $"Partition {misplaced} is not on its target brokers.", reason, advice);
    }

    /// <summary>ListPartitionReassignments omits changes of witnesses, so this reads the live status.</summary>
    private async Task<TopicPartition?> FindMisplacedWitnessAsync(AdminClient admin, CancellationToken ct)
    {
        if (!Reassignments.Any(static move => move.ChangesWitness))
            return null;
        var status = await LiveStatus.ReadAsync(admin, new StatusQuery(), ct);

        // The plan's reassignments are no longer listed, so these have started later.
        var later = await admin.ListReassignmentsAsync(ct);
        return Reassignments
            .FirstOrDefault(move =>
                move.ChangesWitness
                && status.Find(move.Partition) is { Witness: { } witness } live
                && (
                    (live.IsMoving && !later.ContainsKey(move.Partition))
                    || (DrainedBroker is { } drained ? witness == drained : witness != move.Witness)
                )
            )
            ?.Partition;
    }

    /// <summary>
    /// Counts the ongoing reassignments too. A departing replica frees its space only after it has been copied.
    /// </summary>
    private void RequireRoom()
    {
        var copies =
            from move in Reassignments
            from broker in move.To.Except(move.From)
            select (move.Partition, Broker: broker);
        var ongoing =
            from move in _snapshot.Reassignments?.Where(each => !Planned.ContainsKey(each.Key)) ?? []
            from broker in move.Value.Adding
            select (Partition: move.Key, Broker: broker);
        var partitionsByBroker = copies
            .Concat(ongoing)
            .ToLookup(static each => each.Broker, static each => each.Partition);
        foreach (var broker in copies.Select(static each => each.Broker).Distinct().Order())
        {
            var needed = partitionsByBroker[broker]
                .Sum(name => (_snapshot.BytesOf(name) ?? 0) - _snapshot.BytesOn(broker, name));
            if (_snapshot.RoomOf(broker) is { } room && (needed > room || room == 0))
                throw CliException.Unchanged(
                    $"The new replicas do not fit: broker {broker} needs {DisplayFormat.Bytes(needed)}, and has room for {DisplayFormat.Bytes(room)}.",
                    "Enlarge its volume, trim or delete a topic, add a broker, or reassign fewer partitions."
                );
        }
    }

    private long? BytesOf(PlannedReassignment move) => move.Copies * _snapshot.BytesOf(move.Partition);
}

using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>Decides the balancer's next reassignments (ADR 0032). Has no side effects.</summary>
/// <param name="loads">The loads of the unfenced brokers that responded.</param>
/// <param name="overdue">The brokers that have been down for longer than the timeout.</param>
/// <param name="reassignmentsMax">The maximum number of concurrent reassignments.</param>
internal sealed class BalancerRound(
    MetadataImage image,
    IReadOnlyDictionary<int, BrokerLoad> loads,
    IEnumerable<int> overdue,
    int reassignmentsMax
)
{
    /// <summary>Bounds the leadership transfers that one round causes.</summary>
    private const int LeaderChangesMax = 100;

    private readonly List<(TopicImage Topic, PartitionImage Partition)> _partitions =
    [
        .. image.TopicsByName.Values.SelectMany(
            static topic => topic.Partitions,
            static (topic, partition) => (topic, partition)
        ),
    ];

    /// <summary>
    /// The brokers whose replicas are recreated, including brokers that were unregistered without being drained. A
    /// broker in maintenance mode is expected to return.
    /// </summary>
    internal SortedSet<int> Lost { get; } =
    [
        .. overdue.Where(id => id != image.BrokerInMaintenance().Value),
        .. image
            .TopicsByName.Values.SelectMany(static topic => topic.Partitions)
            .SelectMany(static partition => partition.Replicas)
            .Select(static broker => broker.Value)
            .Where(id => !image.Brokers.ContainsKey(id)),
    ];

    /// <summary>The brokers that started or stopped a moment ago. They get no replicas, witnesses or votes.</summary>
    internal IReadOnlySet<int> Unstable { get; init; } = new HashSet<int>();

    /// <summary>
    /// True if at least half of the brokers in use are down. That suggests a network or zone outage, and copying
    /// everything to the other half would overload it.
    /// </summary>
    private bool IsMassOutage =>
        image.Brokers.Values.Count(broker =>
            broker.IsFenced && _partitions.Exists(each => each.Partition.HasReplicaOn(broker.Id))
        ) >= image.Brokers.Values.Count(static broker => !broker.IsFenced);

    private IEnumerable<PlacementBroker> Brokers =>
        from broker in image.Brokers.Values
        let load = loads.GetValueOrDefault(broker.Id.Value)
        select new PlacementBroker(broker.Id.Value, broker.Rack)
        {
            // Unlike an operator's command, the balancer can wait for a broker that may stop soon.
            IsExcluded =
                image.IsExcludedFromBalancing(broker.Id)
                || broker.Id == image.BrokerInMaintenance()
                || Unstable.Contains(broker.Id.Value),
            IsDown = load is null,
            CapacityBytes = load is null ? 0 : long.CreateSaturating((Int128)load.RoomBytes + load.Sizes.Values.Sum()),
            ReplicasMax = load?.ReplicasMax ?? 0,
        };

    internal (BalancerStatus Status, List<PlannedReassignment> Reassignments) Plan()
    {
        // A standalone broker reports no leaders, so its partitions would seem to be offline.
        if (image.Brokers.Count == 1)
            return Idle(BalancerStatus.Balanced, "The cluster has one broker.");
        if (IsMassOutage)
            return Idle(
                BalancerStatus.Blocked,
                "At least half of the brokers are down. Start them, or drain the lost brokers."
            );
        if (!_partitions.Exists(each => NeedsRepair(each.Partition)))
            return PlanBalance();

        // A blocked repair keeps its status, because it needs an operator. The other partitions need not wait.
        var (status, repairs) = PlanRepair();
        return (status, status.State == BalancerStatus.Blocked ? PlanBalance().Reassignments : repairs);
    }

    /// <summary>Returns a metadata voter that is lost or shares a rack needlessly, and its successor.</summary>
    internal (int Leaving, int Successor)? PlanVoterChange()
    {
        if (IsMassOutage)
            return null;

        var voters = new VoterPlacement(RackMap.Of(image), Brokers, id =>
            _partitions.Exists(each => each.Partition.HasReplicaOn(new(id)))
        );
        if (image.MetadataVoters.Intersect(Lost) is [var lost, ..])
            return voters.PickSuccessor(image.MetadataVoters.Except(Lost)) is { } successor ? (lost, successor) : null;
        return FindBrokerObstacle() is null && image.MetadataVoters.All(image.Brokers.ContainsKey)
            ? voters.FindImprovement(image.MetadataVoters)
            : null;
    }

    private static (BalancerStatus, List<PlannedReassignment>) Idle(string state, string detail) =>
        (new(state, detail), []);

    private (BalancerStatus, List<PlannedReassignment>) PlanRepair()
    {
        // Only repairs use up the limit, so that they never wait for balancing.
        var active = _partitions.Count(each =>
            IsCopying(each.Partition)
            && Lost.Any(id =>
                each.Partition.HasReplicaOn(new(id)) && each.Partition.Target.All(replica => replica.Node.Value != id)
            )
        );
        var room = Math.Max(0, reassignmentsMax - active);
        var placement = NewPlacement(room, HasHealthyMajority);
        placement.Drain(Lost);
        List<PlannedReassignment> planned = [.. placement.Reassignments];
        var brokers = $"{(Lost.Count == 1 ? "broker" : "brokers")} {string.Join(", ", Lost)}";
        if (planned.Count + active > 0)
            return (new(BalancerStatus.Repairing, $"Recreating the replicas of {brokers}."), planned);

        var (topic, stuck) = _partitions
            .Where(each => NeedsRepair(each.Partition))
            .MinBy(static each => each.Topic.IsInternal);
        if (HasHealthyMajority(stuck) && FindUnstableBroker() is { } unstable)
            return Idle(BalancerStatus.Waiting, unstable);
        var reason = HasHealthyMajority(stuck)
            ? $"no other broker can take {topic.Name}-{stuck.Index}. Add a broker, or free disk space"
            : $"{topic.Name}-{stuck.Index} has no healthy majority to copy from. See docs/operating/lost-majority.md";
        return Idle(BalancerStatus.Blocked, $"Cannot recreate the replicas of {brokers}: {reason}.");
    }

    /// <summary>Returns the reason why optional reassignments must wait, or null.</summary>
    private string? FindObstacle()
    {
        var (topic, partition) = _partitions.Find(each =>
            !each.Partition.HasTarget && !NeedsRepair(each.Partition) && !IsFullyReplicated(each.Partition)
        );
        return FindBrokerObstacle()
            ?? (topic is null ? null : $"Partition {topic.Name}-{partition.Index} is not fully replicated.");
    }

    private string? FindBrokerObstacle()
    {
        if (image.BrokerInMaintenance() is { IsNone: false } inMaintenance)
            return $"Broker {inMaintenance} is in maintenance mode.";
        if (
            image.Brokers.Values.FirstOrDefault(broker =>
                !loads.ContainsKey(broker.Id.Value) && !Lost.Contains(broker.Id.Value)
            ) is
            { } absent
        )
            return absent.IsFenced
                ? $"Broker {absent.Id} is down. Its replicas are recreated if it stays down past the timeout."
                : $"Broker {absent.Id} did not report its load. It may be overloaded.";
        return FindUnstableBroker();
    }

    private string? FindUnstableBroker() =>
        Unstable.Where(loads.ContainsKey).Order().ToList() is [var broker, ..]
            ? $"Broker {broker} or the controller has just started. If this lasts, check that broker for a crash loop."
            : null;

    /// <summary>
    /// Moves replicas off disks that are filling up. This cannot wait for a healthy cluster, because a full disk
    /// itself shrinks ISRs and stalls reassignments.
    /// </summary>
    private List<PlannedReassignment> PlanDiskRelief()
    {
        if (_partitions.Exists(each => IsCopying(each.Partition)))
            return [];
        var inMaintenance = image.BrokerInMaintenance();
        var absent = image
            .Brokers.Keys.Except(Lost)
            .Where(id => id == inMaintenance.Value || !loads.ContainsKey(id) || Unstable.Contains(id))
            .ToList();
        var placement = NewPlacement(reassignmentsMax, partition =>
            HasHealthyMajority(partition) && !absent.Exists(id => partition.HasReplicaOn(new(id)))
        );
        placement.RelieveDisks();
        return [.. placement.Reassignments];
    }

    private (BalancerStatus Status, List<PlannedReassignment> Reassignments) PlanBalance()
    {
        if (PlanDiskRelief() is [_, ..] relief)
            return (new(BalancerStatus.Balancing, "Moving replicas off disks that are filling up."), relief);
        if (FindObstacle() is { } obstacle)
            return Idle(BalancerStatus.Waiting, obstacle);

        // Plan in batches, because sizes and free space are unreliable while replicas are being copied.
        var ongoing = _partitions.Count(each =>
            NeedsRepair(each.Partition) ? IsCopying(each.Partition) : each.Partition.HasTarget
        );
        if (ongoing > 0)
            return Idle(
                BalancerStatus.Balancing,
                $"Waiting for {DisplayFormat.Count(ongoing, "reassignment")} to complete."
            );
        var placement = NewPlacement(reassignmentsMax, partition => !NeedsRepair(partition));
        (Action Plan, string Detail, int Limit)[] goals =
        [
            (placement.SpreadRacks, "Spreading replicas and witnesses over racks.", reassignmentsMax),
            (placement.BalanceReplicas, "Evening out replica counts.", reassignmentsMax),
            (placement.BalanceDisks, "Evening out disk usage.", reassignmentsMax),
            (placement.BalanceLeaders, "Evening out preferred leaders.", LeaderChangesMax),
        ];
        foreach (var (plan, detail, limit) in goals)
        {
            plan();
            if (placement.Reassignments.Take(limit).ToList() is [_, ..] planned)
                return (new(BalancerStatus.Balancing, detail), planned);
        }

        if (PlanVoterChange() is not null)
            return Idle(BalancerStatus.Balancing, "Spreading the metadata voters over racks.");
        if (RackRisk.Find(image) is [{ IsAvoidable: true } risk, ..])
            return Idle(
                BalancerStatus.Constrained,
                $"Rack {risk.Rack} has too many votes of some partitions, but disk space or memory allow no reassignment. See: raftlog cluster health"
            );
        return placement.CountSpread > 1
                ? Idle(
                    BalancerStatus.Constrained,
                    $"Replica counts differ by {placement.CountSpread}, but racks, disk space, memory or witnesses allow no further reassignment."
                )
            : placement.HasUnevenDisks
                ? Idle(BalancerStatus.Constrained, "Disk usage is uneven, but no swap of replicas would improve it.")
            : Idle(BalancerStatus.Balanced, "Replicas, disk usage and preferred leaders are balanced.");
    }

    private Placement NewPlacement(int copiesMax, Func<PartitionImage, bool> isReassignable)
    {
        var partitions = _partitions.Select(each => new PlacementPartition(
            new(each.Topic.Name, each.Partition.Index),
            each.Partition.Wanted.Copies().Brokers()
        )
        {
            Witness = each.Partition.Wanted.FindWitness()?.Node.Value,
            Bytes = each.Partition.Replicas.Max(broker =>
                loads.GetValueOrDefault(broker.Value)?.Sizes.GetValueOrDefault(each.Topic.GroupOf(each.Partition.Index))
                ?? 0
            ),
            IsReassignable = isReassignable(each.Partition),

            // A witness must leave the group before its broker can get a replica, which costs a vote during the copy.
            Avoid = each.Partition.State.Voters.FindWitness()?.Node.Value,
        });
        return new(Brokers, partitions) { CopiesMax = copiesMax };
    }

    private bool NeedsRepair(PartitionImage partition) => Lost.Any(id => partition.HasReplicaOn(new(id)));

    /// <summary>True during a reassignment, unless it waits for a majority, a dead broker or a full disk.</summary>
    private bool IsCopying(PartitionImage partition) =>
        partition.HasTarget
        && HasHealthyMajority(partition)
        && partition
            .Target.Except(partition.State.Voters)
            .All(replica =>
                image.IsReplicaLive(replica) && loads.GetValueOrDefault(replica.Node.Value) is not { RoomBytes: 0 }
            );

    private bool HasHealthyMajority(PartitionImage partition) =>
        HealthyVoters(partition) > partition.State.Voters.Length / 2;

    private bool IsFullyReplicated(PartitionImage partition) =>
        HealthyVoters(partition) == partition.State.Voters.Length;

    private int HealthyVoters(PartitionImage partition) =>
        image.TryGetBroker(partition.Leader, out var leader) && !leader.IsFenced
            ? partition.State.Voters.Count(voter =>
                image.IsReplicaLive(voter) && (voter.IsWitness || partition.State.InSync.Contains(voter.Node))
            )
            : 0;
}

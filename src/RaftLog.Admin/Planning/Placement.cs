using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Planning;

/// <summary>
/// Plans replica placement for the CLI and the balancer, starting from the current assignment so that few replicas are
/// copied. Deterministic. A partition's first replica is its preferred leader.
/// </summary>
/// <remarks>
/// The data replicas follow the rule of <see cref="RackMap"/> among themselves, and the witness then follows the rule
/// too. Repeated planning converges, because no balancing step undoes another. None puts more replicas or votes of a
/// partition into one rack, or fills a disk beyond <see cref="FreeSpaceRule.BalancingUsageMax"/>, and disk usage is
/// evened out by swaps, which keep the replica counts.
/// </remarks>
internal sealed class Placement
{
    /// <summary>
    /// The tolerated difference in disk usage, so that growth and retention cause no constant copying.
    /// </summary>
    private const double UsageTolerance = 0.1;

    private readonly Dictionary<int, PlacementBroker> _brokers;
    private readonly RackMap _racks;
    private readonly SortedSet<int> _eligible;
    private readonly HashSet<int> _drained = [];
    private readonly Dictionary<int, int> _witnesses = [];
    private readonly Dictionary<int, int> _load = [];
    private readonly Dictionary<int, long> _bytes = [];

    // A departing replica frees its space only after it has been copied.
    private readonly Dictionary<int, long> _peakBytes = [];
    private readonly List<Slot> _slots = [];
    private readonly HashSet<TopicPartition> _copied = [];

    internal Placement(IEnumerable<PlacementBroker> brokers, IEnumerable<PlacementPartition> partitions)
    {
        _brokers = brokers.ToDictionary(static broker => broker.Id);
        _racks = new(_brokers.Values.Select(static broker => (broker.Id, broker.Rack)));
        _eligible = [.. _brokers.Keys.Where(id => _brokers[id].IsEligible)];
        foreach (var topic in partitions.GroupBy(static p => p.Name.Topic))
        {
            var topicLoad = new Dictionary<int, int>();
            _slots.AddRange(topic.Select(p => new Slot(p, [.. p.Replicas], topicLoad)));
        }

        foreach (var slot in _slots)
        {
            slot.Replicas.ForEach(broker => Count(slot, broker, 1));
            SetWitness(slot, slot.Before.Witness);
        }

        _slots.RemoveAll(static slot => !slot.Before.IsReassignable);
    }

    /// <summary>
    /// The maximum number of partitions to copy; null for no limit. With a limit, the plan also replaces at most one
    /// replica per partition.
    /// </summary>
    internal int? CopiesMax { get; init; }

    /// <summary>
    /// True to place a replica that a partition lacks even if no disk has room for it, so that the caller can report
    /// the shortfall.
    /// </summary>
    internal bool MayExceedCapacity { get; init; }

    internal IEnumerable<PlannedReassignment> Reassignments =>
        _slots
            .Select(static slot => new PlannedReassignment(slot.Before.Name, slot.Before.Replicas, slot.Replicas)
            {
                Witness = slot.Witness,
                ChangesWitness = slot.Witness is not null && slot.Witness != slot.Before.Witness,
            })
            .Where(static planned => planned.ChangesWitness || !planned.From.SequenceEqual(planned.To));

    /// <summary>The largest difference between the replica counts of two eligible brokers.</summary>
    internal int CountSpread => _eligible.Count == 0 ? 0 : _eligible.Max(LoadOf) - _eligible.Min(LoadOf);

    /// <summary>True if the disk usage of two eligible brokers differs by more than the tolerance.</summary>
    internal bool HasUnevenDisks =>
        _eligible.Count > 0 && _eligible.Max(UsageOf) - _eligible.Min(UsageOf) > UsageTolerance;

    private int Room => (CopiesMax ?? int.MaxValue) - _copied.Count;

    private IEnumerable<Slot> Changeable => _slots.Where(IsChangeable);

    /// <summary>Reassigns the replicas and witnesses of the brokers to other brokers.</summary>
    /// <returns>The partitions for whose replica no other broker is available. They keep that replica.</returns>
    internal List<PlacementPartition> Drain(params IReadOnlyCollection<int> brokers)
    {
        _drained.UnionWith(brokers);
        _eligible.ExceptWith(brokers);
        List<PlacementPartition> stuck = [];
        foreach (var broker in brokers)
        {
            foreach (var slot in Changeable.Where(slot => slot.Replicas.Contains(broker)))
            {
                if (PickForRepair(slot, Staying(slot, broker)) is { } best)
                    Replace(slot, broker, best);
                else
                    stuck.Add(slot.Before);
            }
        }

        foreach (var slot in Changeable.Where(slot => slot.Witness is { } witness && brokers.Contains(witness)))
            PlaceWitness(slot);
        return stuck;
    }

    /// <summary>Counts the witnesses that the plan leaves on a broker.</summary>
    internal int WitnessesOn(int broker) => _witnesses.GetValueOrDefault(broker);

    /// <summary>Sets each partition's replication factor, keeping its preferred leader if that broker runs.</summary>
    /// <returns>False if there are fewer brokers than replicas.</returns>
    internal bool TrySetReplicationFactor(int replicas)
    {
        foreach (var slot in _slots)
        {
            while (slot.Replicas.Count < replicas)
            {
                if (PickForRepair(slot, slot.Replicas) is not { } best)
                    return false;
                slot.Replicas.Add(best);
                Count(slot, best, 1);
            }

            while (slot.Replicas.Count > replicas)
            {
                var spare = slot.Replicas.MaxBy(broker =>
                    (
                        _brokers.GetValueOrDefault(broker) is not { IsDown: false },
                        broker != slot.Replicas[0],
                        _racks.RackMates(broker, slot.Replicas),
                        _load[broker]
                    )
                );
                slot.Replicas.Remove(spare);
                Count(slot, spare, -1);
            }

            PlaceWitness(slot);
        }

        return true;
    }

    /// <summary>Reassigns replicas and witnesses that share a rack to racks with fewer of their partition's.</summary>
    internal void SpreadRacks()
    {
        foreach (var slot in Changeable)
        {
            while (
                IsChangeable(slot)
                && _racks.FindImprovement(
                    [.. slot.Replicas.OrderByDescending(LoadOf)],
                    Receivers(slot, FreeSpaceRule.BalancingUsageMax)
                )
                    is var (from, to)
            )
                Replace(slot, from, to);
            PlaceWitness(slot);
        }
    }

    /// <summary>
    /// Reassigns the largest replicas that fit elsewhere from brokers whose disks are filling up, including brokers
    /// that are not eligible.
    /// </summary>
    internal void RelieveDisks()
    {
        foreach (var from in _brokers.Keys.Where(id => !_brokers[id].IsDown).OrderByDescending(UsageOf).ToList())
        {
            while (UsageOf(from) > FreeSpaceRule.HighUsage)
            {
                var (slot, to) = _eligible
                    .OrderBy(UsageOf)
                    .Select(to => (Slot: Candidates(from, to).MaxBy(static slot => slot.Before.Bytes), to))
                    .FirstOrDefault(static step => step.Slot?.Before.Bytes > 0);
                if (slot is null)
                    break;
                Replace(slot, from, to);
            }
        }
    }

    /// <summary>
    /// Reassigns replicas from the most loaded brokers to the least loaded, until their counts differ by at most one or
    /// racks and disks prevent further steps.
    /// </summary>
    internal void BalanceReplicas()
    {
        // This terminates because each step lowers the sum of squared loads.
        while (NextStep() is var (slot, from, to))
            Replace(slot, from, to);
    }

    /// <summary>Swaps large replicas on fuller disks for small replicas on emptier disks.</summary>
    internal void BalanceDisks()
    {
        while (Room >= 2 && NextSwap() is var (large, small, fuller, emptier))
        {
            Replace(large, fuller, emptier);
            Replace(small, emptier, fuller);
        }
    }

    /// <summary>Reorders replicas to spread preferred leaders evenly over the brokers. No data is copied.</summary>
    internal void BalanceLeaders()
    {
        var led = _eligible.ToDictionary(
            static broker => broker,
            broker => _slots.Count(slot => slot.Replicas[0] == broker)
        );
        var ledOfTopic = _slots.CountBy(static slot => (slot.Before.Name.Topic, slot.Replicas[0])).ToDictionary();

        // Prefer changes that also even out their topic, or one large idle topic could absorb all changes.
        for (var hasChanged = true; hasChanged; )
            hasChanged = Pass(onlyUnevenTopics: true) || Pass(onlyUnevenTopics: false);

        bool Pass(bool onlyUnevenTopics)
        {
            var hasChanged = false;
            foreach (var (before, replicas, _) in _slots.Where(slot => led.ContainsKey(slot.Replicas[0])))
            {
                var (topic, busy, idle) = (
                    before.Name.Topic,
                    replicas[0],
                    replicas.Where(led.ContainsKey).MinBy(broker => led[broker])
                );
                var idleOfTopic = ledOfTopic.GetValueOrDefault((topic, idle));
                if (led[busy] - led[idle] < 2 || (onlyUnevenTopics && ledOfTopic[(topic, busy)] - idleOfTopic < 2))
                    continue;
                replicas[replicas.IndexOf(idle)] = busy;
                replicas[0] = idle;
                ledOfTopic[(topic, busy)]--;
                ledOfTopic[(topic, idle)] = idleOfTopic + 1;
                (led[busy], led[idle], hasChanged) = (led[busy] - 1, led[idle] + 1, true);
            }

            return hasChanged;
        }
    }

    /// <summary>
    /// Picks the next replica to reassign, from the topic that is most unbalanced between the two brokers. Otherwise
    /// the many small partitions of a single topic could even out the counts.
    /// </summary>
    private (Slot Slot, int From, int To)? NextStep()
    {
        var byLoad = _eligible.OrderBy(LoadOf).ToList();
        foreach (var from in Enumerable.Reverse(byLoad))
        {
            foreach (var to in byLoad.TakeWhile(to => LoadOf(from) - LoadOf(to) > 1))
            {
                var best = Candidates(from, to)
                    .MaxBy(slot =>
                        (
                            slot.Before.Witness != to,
                            slot.TopicLoad[from] - slot.TopicLoad.GetValueOrDefault(to),
                            !slot.Before.Replicas.Contains(from),
                            slot.Replicas[0] != from
                        )
                    );
                if (best is not null)
                    return (best, from, to);
            }
        }

        return null;
    }

    private (Slot Large, Slot Small, int Fuller, int Emptier)? NextSwap()
    {
        var byUsage = _eligible.OrderBy(UsageOf).ToList();
        foreach (var fuller in Enumerable.Reverse(byUsage))
        {
            foreach (var emptier in byUsage.TakeWhile(other => UsageOf(fuller) - UsageOf(other) > UsageTolerance))
            {
                if (
                    Candidates(emptier, fuller, FreeSpaceRule.HighUsage).MinBy(static slot => slot.Before.Bytes)
                    is not { } small
                )
                    continue;

                // Shifting this many bytes would make both disks equally full. A swap must not overshoot by much,
                // and must shift enough to be worth copying both replicas.
                var ideal =
                    (UsageOf(fuller) - UsageOf(emptier)) / ((1 / CapacityOf(fuller)) + (1 / CapacityOf(emptier)));
                var large = Candidates(fuller, emptier)
                    .Where(slot =>
                        slot.Before.Bytes > 2 * small.Before.Bytes
                        && slot.Before.Bytes - small.Before.Bytes <= 1.5 * ideal
                    )
                    .MaxBy(static slot => slot.Before.Bytes);
                if (large is not null && large.Before.Bytes >= ideal / 1000)
                    return (large, small, fuller, emptier);
            }
        }

        return null;
    }

    private static List<int> Staying(Slot slot, int leaving) => slot.Replicas.FindAll(broker => broker != leaving);

    private bool IsChangeable(Slot slot) => CopiesMax is null || (Room > 0 && !_copied.Contains(slot.Before.Name));

    /// <summary>
    /// Lists the partitions whose replica can move between the brokers without harming the rack spread.
    /// </summary>
    private IEnumerable<Slot> Candidates(int from, int to, double usageMax = FreeSpaceRule.BalancingUsageMax) =>
        Changeable.Where(slot =>
            slot.Replicas.Contains(from)
            && CanReceive(slot, to, usageMax)
            && KeepsRackSpread(slot, from, to)
            && (slot.Before.Witness != to || !_eligible.Any(other => IsFreeInSameRack(slot, other, to)))
        );

    private bool IsFreeInSameRack(Slot slot, int broker, int other) =>
        !slot.Before.Replicas.Contains(broker) && _racks.RackMates(broker, [other]) > 0;

    private bool KeepsRackSpread(Slot slot, int from, int to)
    {
        var staying = Staying(slot, from);
        if (_racks.Pick(staying, [to, from]) != to)
            return false;

        // A replica may enter the witness's rack only if the witness can then leave for a rack that is as good.
        if (slot.Witness is not { } witness || (witness != to && _racks.RackMates(witness, [to]) == 0))
            return true;
        List<int> after = [.. staying, to];
        return BestWitness(slot, after) is { } next
            && _racks.RackMates(to, staying) + _racks.RackMates(next, after)
                <= _racks.RackMates(from, staying) + _racks.RackMates(witness, slot.Replicas);
    }

    /// <summary>
    /// Lists the brokers that can get a new replica: first those that let the witness stay, then the least loaded. The
    /// witness's broker is last, because a replica there can cost the partition a vote during the copy. Just before it
    /// comes a broker in maintenance mode, which is about to stop and accepts no leadership.
    /// </summary>
    private IEnumerable<int> Receivers(Slot slot, double usageMax) =>
        from broker in _eligible
        where CanReceive(slot, broker, usageMax)
        orderby slot.Before.Witness == broker, _brokers[broker].IsInMaintenance, slot.Witness is { } witness
            && _racks.RackMates(broker, [witness]) > 0, LoadOf(broker), slot.TopicLoad.GetValueOrDefault(broker)
        select broker;

    private int? PickForRepair(Slot slot, List<int> staying) =>
        _racks.Pick(staying, Receivers(slot, FreeSpaceRule.RepairUsageMax))
        ?? (MayExceedCapacity ? _racks.Pick(staying, Receivers(slot, double.PositiveInfinity)) : null);

    /// <summary>Picks the witness for these replicas. Among equals, the current witness stays.</summary>
    private int? BestWitness(Slot slot, List<int> replicas)
    {
        IEnumerable<int> candidates = _eligible.OrderBy(WitnessesOn);
        if (slot.Witness is { } current && !_drained.Contains(current))
            candidates = candidates.Prepend(current);
        return _racks.Pick(replicas, candidates);
    }

    /// <summary>Lets the witness follow the replicas. It stays on a drained broker if no other is available.</summary>
    private void PlaceWitness(Slot slot)
    {
        if (slot.Witness is not { } current)
            return;
        var next =
            slot.Replicas.Count % 2 == 1
                ? null
                : BestWitness(slot, slot.Replicas) ?? (slot.Replicas.Contains(current) ? null : current);
        if (next != current)
            _copied.Add(slot.Before.Name);
        SetWitness(slot, next);
    }

    private void SetWitness(Slot slot, int? broker)
    {
        if (slot.Witness is { } before)
            _witnesses[before]--;
        if (broker is { } after)
            _witnesses[after] = WitnessesOn(after) + 1;
        slot.Witness = broker;
    }

    private bool CanReceive(Slot slot, int broker, double usageMax) =>
        !slot.Replicas.Contains(broker)
        && broker != slot.Before.Avoid
        && LoadOf(broker) < _brokers[broker].ReplicasMax
        && (
            double.IsInfinity(usageMax)
            || _peakBytes.GetValueOrDefault(broker) + slot.Before.Bytes < usageMax * _brokers[broker].CapacityBytes
        );

    private int LoadOf(int broker) => _load.GetValueOrDefault(broker);

    private double CapacityOf(int broker) => Math.Max(1, _brokers[broker].CapacityBytes);

    private double UsageOf(int broker) => _bytes.GetValueOrDefault(broker) / CapacityOf(broker);

    private void Replace(Slot slot, int from, int to)
    {
        slot.Replicas[slot.Replicas.IndexOf(from)] = to;
        _copied.Add(slot.Before.Name);
        Count(slot, from, -1);
        Count(slot, to, 1);
        PlaceWitness(slot);
    }

    private void Count(Slot slot, int broker, int change)
    {
        _load[broker] = LoadOf(broker) + change;
        _bytes[broker] = _bytes.GetValueOrDefault(broker) + (change * slot.Before.Bytes);
        _peakBytes[broker] = _peakBytes.GetValueOrDefault(broker) + (change > 0 ? slot.Before.Bytes : 0);
        slot.TopicLoad[broker] = slot.TopicLoad.GetValueOrDefault(broker) + change;
    }

    /// <summary>
    /// A partition in the plan. Partitions of the same topic share one map of replica counts per broker.
    /// </summary>
    private sealed record Slot(PlacementPartition Before, List<int> Replicas, Dictionary<int, int> TopicLoad)
    {
        internal int? Witness { get; set; }
    }
}

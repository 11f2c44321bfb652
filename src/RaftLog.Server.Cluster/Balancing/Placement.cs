using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>
/// Plans replica placement for the CLI and the balancer, starting from the current assignment so that few replicas are
/// copied. Deterministic. A partition's first replica is its preferred leader.
/// </summary>
/// <remarks>
/// Repeated planning converges, because no balancing step undoes another. None puts more replicas of a partition into
/// one rack, or fills a disk beyond <see cref="BalancingUsageMax"/>, and disk usage is evened out by swaps, which keep
/// the replica counts.
/// </remarks>
internal sealed class Placement
{
    /// <summary>The disk usage up to which a broker receives replicas for the sake of balance.</summary>
    private const double BalancingUsageMax = 0.75;

    /// <summary>The disk usage above which a broker gives up replicas, whatever the replica counts.</summary>
    private const double HighUsage = 0.8;

    /// <summary>The disk usage up to which a broker receives a replica that a partition lacks.</summary>
    private const double RepairUsageMax = 0.9;

    /// <summary>
    /// The tolerated difference in disk usage, so that growth and retention cause no constant copying.
    /// </summary>
    private const double UsageTolerance = 0.1;

    private readonly Dictionary<int, PlacementBroker> _brokers;
    private readonly SortedSet<int> _eligible;
    private readonly Dictionary<int, int> _load = [];
    private readonly Dictionary<int, long> _bytes = [];

    // A departing replica frees its space only after it has been copied.
    private readonly Dictionary<int, long> _peakBytes = [];
    private readonly List<Slot> _slots = [];
    private readonly HashSet<TopicPartition> _copied = [];

    internal Placement(IEnumerable<PlacementBroker> brokers, IEnumerable<PlacementPartition> partitions)
    {
        _brokers = brokers.ToDictionary(static broker => broker.Id);
        _eligible = [.. _brokers.Keys.Where(id => _brokers[id].IsEligible)];
        foreach (var topic in partitions.GroupBy(static p => p.Name.Topic))
        {
            var topicLoad = new Dictionary<int, int>();
            _slots.AddRange(topic.Select(p => new Slot(p, [.. p.Replicas], topicLoad)));
        }

        foreach (var slot in _slots)
            slot.Replicas.ForEach(broker => Count(slot, broker, 1));
        _slots.RemoveAll(static slot => !slot.Before.IsMovable);
    }

    /// <summary>
    /// The maximum number of partitions to copy; null for no limit. With a limit, the plan also replaces at most one
    /// replica per partition.
    /// </summary>
    internal int? CopiesMax { get; init; }

    /// <summary>The reassignments planned so far.</summary>
    internal IEnumerable<PlannedReassignment> Reassignments =>
        _slots
            .Where(static slot => !slot.Before.Replicas.SequenceEqual(slot.Replicas))
            .Select(static slot => new PlannedReassignment(slot.Before.Name, slot.Before.Replicas, slot.Replicas));

    /// <summary>The largest difference between the replica counts of two eligible brokers.</summary>
    internal int CountSpread => _eligible.Count == 0 ? 0 : _eligible.Max(LoadOf) - _eligible.Min(LoadOf);

    /// <summary>True if the disk usage of two eligible brokers differs by more than the tolerance.</summary>
    internal bool HasUnevenDisks =>
        _eligible.Count > 0 && _eligible.Max(UsageOf) - _eligible.Min(UsageOf) > UsageTolerance;

    private int Room => (CopiesMax ?? int.MaxValue) - _copied.Count;

    private IEnumerable<Slot> Changeable =>
        _slots.Where(slot => CopiesMax is null || (Room > 0 && !_copied.Contains(slot.Before.Name)));

    /// <summary>Reassigns the replicas of a broker to other brokers.</summary>
    /// <returns>The partitions for which no other broker is available. They keep their replica.</returns>
    internal List<PlacementPartition> Drain(int broker)
    {
        _eligible.Remove(broker);
        List<PlacementPartition> stuck = [];
        foreach (var slot in Changeable.Where(slot => slot.Replicas.Contains(broker)))
        {
            if (BestFor(slot, broker, RepairUsageMax) is { } best)
                Replace(slot, broker, best);
            else
                stuck.Add(slot.Before);
        }

        return stuck;
    }

    /// <summary>Sets each partition's replication factor, keeping its preferred leader if that broker runs.</summary>
    /// <returns>False if there are fewer brokers than replicas.</returns>
    internal bool TrySetReplicationFactor(int replicas)
    {
        foreach (var slot in _slots)
        {
            while (slot.Replicas.Count < replicas)
            {
                if (BestFor(slot, leaving: null, RepairUsageMax) is not { } best)
                    return false;
                slot.Replicas.Add(best);
                Count(slot, best, 1);
            }

            while (slot.Replicas.Count > replicas)
            {
                var spare = slot.Replicas.MaxBy(broker =>
                    (
                        !_brokers.ContainsKey(broker),
                        broker != slot.Replicas[0],
                        RackMates(slot, broker, broker),
                        _load[broker]
                    )
                );
                slot.Replicas.Remove(spare);
                Count(slot, spare, -1);
            }
        }

        return true;
    }

    /// <summary>Reassigns replicas that share a rack to racks with fewer of their partition's replicas.</summary>
    internal void SpreadRacks()
    {
        foreach (var slot in Changeable)
        {
            var from = slot.Replicas.MaxBy(broker => (RackMates(slot, broker, broker), _load[broker]));
            if (
                RackMates(slot, from, from) is > 0 and var mates
                && BestFor(slot, from, BalancingUsageMax) is { } to
                && RackMates(slot, to, from) < mates
            )
                Replace(slot, from, to);
        }
    }

    /// <summary>Reassigns the largest replicas that fit elsewhere from brokers whose disks are filling up.</summary>
    internal void RelieveDisks()
    {
        foreach (var from in _eligible.OrderByDescending(UsageOf).ToList())
        {
            while (UsageOf(from) > HighUsage)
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
                if (Candidates(emptier, fuller, HighUsage).MinBy(static slot => slot.Before.Bytes) is not { } small)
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

    /// <summary>
    /// Lists the partitions whose replica can move between the brokers without harming the rack spread.
    /// </summary>
    private IEnumerable<Slot> Candidates(int from, int to, double usageMax = BalancingUsageMax) =>
        Changeable.Where(slot =>
            slot.Replicas.Contains(from)
            && CanReceive(slot, to, usageMax)
            && RackMates(slot, to, from) <= RackMates(slot, from, from)
        );

    /// <summary>Picks the broker for a new replica, preferring a different rack and then the lowest load.</summary>
    private int? BestFor(Slot slot, int? leaving, double usageMax) =>
        _eligible.Where(broker => CanReceive(slot, broker, usageMax)).ToList() is [_, ..] free
            ? free.MinBy(broker =>
                (RackMates(slot, broker, leaving), LoadOf(broker), slot.TopicLoad.GetValueOrDefault(broker))
            )
            : null;

    private bool CanReceive(Slot slot, int broker, double usageMax) =>
        !slot.Replicas.Contains(broker)
        && broker != slot.Before.Avoid
        && LoadOf(broker) < _brokers[broker].ReplicasMax
        && _peakBytes.GetValueOrDefault(broker) + slot.Before.Bytes < usageMax * _brokers[broker].CapacityBytes;

    /// <summary>
    /// Counts the partition's replicas in a broker's rack, except the replica on <paramref name="leaving"/>.
    /// </summary>
    private int RackMates(Slot slot, int broker, int? leaving) =>
        _brokers.GetValueOrDefault(broker)?.Rack is { } rack
            ? slot.Replicas.Count(other => other != leaving && _brokers.GetValueOrDefault(other)?.Rack == rack)
            : 0;

    private int LoadOf(int broker) => _load.GetValueOrDefault(broker);

    private double CapacityOf(int broker) => Math.Max(1, _brokers[broker].CapacityBytes);

    private double UsageOf(int broker) => _bytes.GetValueOrDefault(broker) / CapacityOf(broker);

    private void Replace(Slot slot, int from, int to)
    {
        slot.Replicas[slot.Replicas.IndexOf(from)] = to;
        _copied.Add(slot.Before.Name);
        Count(slot, from, -1);
        Count(slot, to, 1);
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
    private sealed record Slot(PlacementPartition Before, List<int> Replicas, Dictionary<int, int> TopicLoad);
}

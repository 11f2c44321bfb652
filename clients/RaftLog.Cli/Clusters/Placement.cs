namespace RaftLog.Cli.Clusters;

/// <summary>
/// Plans replica placement, starting from the current assignment so that few replicas are copied. It balances replica
/// counts, not bytes, so the plan stays stable as sizes change. A partition's first replica is its preferred leader.
/// </summary>
internal sealed class Placement
{
    private readonly SortedDictionary<int, string?> _racks = [];
    private readonly Dictionary<int, int> _load = [];
    private readonly List<Slot> _slots = [];

    /// <param name="brokers">The brokers that may receive replicas.</param>
    /// <param name="partitions">The partitions that may be reassigned.</param>
    internal Placement(
        IEnumerable<BrokerDescription> brokers,
        IEnumerable<(TopicPartition Name, IReadOnlyList<int> Replicas)> partitions
    )
    {
        foreach (var broker in brokers)
            _racks[broker.Id] = broker.Rack;
        foreach (var topic in partitions.GroupBy(static p => p.Name.Topic))
        {
            var topicLoad = new Dictionary<int, int>();
            _slots.AddRange(topic.Select(p => new Slot(p.Name, p.Replicas, [.. p.Replicas], topicLoad)));
        }

        foreach (var slot in _slots)
            slot.Replicas.ForEach(broker => Count(slot, broker, 1));
    }

    /// <summary>The reassignments planned so far.</summary>
    internal IEnumerable<PlannedReassignment> Reassignments =>
        _slots
            .Where(static slot => !slot.Before.SequenceEqual(slot.Replicas))
            .Select(static slot => new PlannedReassignment(slot.Name, slot.Before, slot.Replicas));

    /// <summary>Reassigns all replicas of a broker to other brokers.</summary>
    /// <exception cref="CliException">Too few other brokers are available.</exception>
    internal void Drain(int broker)
    {
        _racks.Remove(broker);
        foreach (var slot in _slots.Where(slot => slot.Replicas.Contains(broker)))
            Replace(slot, broker, BestFor(slot, [.. slot.Replicas.Where(b => b != broker)]));
    }

    /// <summary>Sets each partition's replication factor, keeping its preferred leader.</summary>
    /// <exception cref="CliException">There are fewer brokers than replicas.</exception>
    internal void SetReplicationFactor(int replicas)
    {
        foreach (var slot in _slots)
        {
            while (slot.Replicas.Count < replicas)
            {
                slot.Replicas.Add(BestFor(slot, slot.Replicas));
                Count(slot, slot.Replicas[^1], 1);
            }

            while (slot.Replicas.Count > replicas)
            {
                var spare = slot
                    .Replicas.Skip(1)
                    .MaxBy(broker =>
                        (!_racks.ContainsKey(broker), ReplicasInSameRack(broker, slot.Replicas), _load[broker])
                    );
                slot.Replicas.Remove(spare);
                Count(slot, spare, -1);
            }
        }
    }

    /// <summary>
    /// Reassigns replicas from the most loaded brokers to the least loaded, until their counts differ by at most one or
    /// rack constraints prevent further steps.
    /// </summary>
    internal void BalanceReplicas()
    {
        // This terminates because each step lowers the sum of squared loads.
        while (NextStep() is var (slot, from, to))
            Replace(slot, from, to);
    }

    /// <summary>Reorders replicas to spread preferred leaders evenly over the brokers. No data is copied.</summary>
    internal void BalanceLeaders()
    {
        var led = _racks.Keys.ToDictionary(
            static broker => broker,
            broker => _slots.Count(slot => slot.Replicas[0] == broker)
        );
        for (var hasChanged = true; hasChanged; )
        {
            hasChanged = false;
            foreach (
                var replicas in _slots
                    .Select(static slot => slot.Replicas)
                    .Where(replicas => led.ContainsKey(replicas[0]))
            )
            {
                var (busy, idle) = (replicas[0], replicas.Where(led.ContainsKey).MinBy(broker => led[broker]));
                if (led[busy] - led[idle] < 2)
                    continue;
                replicas[replicas.IndexOf(idle)] = busy;
                replicas[0] = idle;
                (led[busy], led[idle], hasChanged) = (led[busy] - 1, led[idle] + 1, true);
            }
        }
    }

    /// <summary>
    /// Picks the next replica to reassign, from the topic that is most unbalanced between the two brokers. Otherwise
    /// the many small partitions of a single topic could even out the counts.
    /// </summary>
    private (Slot Slot, int From, int To)? NextStep()
    {
        var byLoad = _racks.Keys.OrderBy(_load.GetValueOrDefault).ToList();
        foreach (var from in Enumerable.Reverse(byLoad))
        {
            foreach (var to in byLoad.TakeWhile(to => _load.GetValueOrDefault(from) - _load.GetValueOrDefault(to) > 1))
            {
                var best = _slots
                    .Where(slot => slot.Replicas.Contains(from) && !slot.Replicas.Contains(to))
                    .Where(slot =>
                        _racks[from] == _racks[to]
                        || ReplicasInSameRack(to, slot.Replicas) <= ReplicasInSameRack(from, slot.Replicas)
                    )
                    .MaxBy(slot =>
                        (
                            slot.TopicLoad[from] - slot.TopicLoad.GetValueOrDefault(to),
                            !slot.Before.Contains(from),
                            slot.Replicas[0] != from
                        )
                    );
                if (best is not null)
                    return (best, from, to);
            }
        }

        return null;
    }

    /// <summary>
    /// Picks the broker for an additional replica, preferring a different rack and then the lowest load.
    /// </summary>
    private int BestFor(Slot slot, List<int> others)
    {
        var free = _racks.Keys.Except(others).ToList();
        return free.Count > 0
            ? free.MinBy(broker =>
                (
                    ReplicasInSameRack(broker, others),
                    _load.GetValueOrDefault(broker),
                    slot.TopicLoad.GetValueOrDefault(broker)
                )
            )
            : throw new CliException(
                ExitCode.Conflict,
                "Nothing was changed.",
                $"Partition {slot.Name} needs {DisplayFormat.Count(others.Count + 1, "replica")}, but too few running brokers are available.",
                others.Count == 0
                    ? "Start another broker."
                    : $"Start another broker, or lower the replication factor: raftlog cluster rebalance --topic {slot.Name.Topic} --replicas {others.Count}"
            );
    }

    /// <summary>Counts the other replicas in a broker's rack.</summary>
    private int ReplicasInSameRack(int broker, List<int> replicas) =>
        _racks.GetValueOrDefault(broker) is { } rack
            ? replicas.Count(other => other != broker && _racks.GetValueOrDefault(other) == rack)
            : 0;

    private void Replace(Slot slot, int from, int to)
    {
        slot.Replicas[slot.Replicas.IndexOf(from)] = to;
        Count(slot, from, -1);
        Count(slot, to, 1);
    }

    private void Count(Slot slot, int broker, int change)
    {
        _load[broker] = _load.GetValueOrDefault(broker) + change;
        slot.TopicLoad[broker] = slot.TopicLoad.GetValueOrDefault(broker) + change;
    }

    /// <summary>
    /// A partition in the plan. Partitions of the same topic share one map of replica counts per broker.
    /// </summary>
    private sealed record Slot(
        TopicPartition Name,
        IReadOnlyList<int> Before,
        List<int> Replicas,
        Dictionary<int, int> TopicLoad
    );
}

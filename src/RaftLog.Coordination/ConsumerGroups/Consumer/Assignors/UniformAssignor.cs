namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

/// <summary>
/// Balances partition counts as far as subscriptions allow, moving as few partitions as possible. Members keep their
/// partitions, and unassigned partitions go to the least loaded member. Then partitions move to members that have at
/// least two partitions fewer than the current owner.
/// </summary>
/// <remarks>
/// With identical subscriptions, loads differ by at most one and movement is minimal. Topics with the same subscribers
/// form a <em>pool</em>, whose members are sorted by load. Identical subscriptions form one pool, so an assignment
/// takes about O(partitions × log members).
/// </remarks>
internal sealed class UniformAssignor : IAssignor
{
    public string Name => "uniform";

    public IReadOnlyList<PartitionSet> Assign(AssignorInput input) => new AssignmentBuilder(input).Build();

    /// <summary>Topics with the same subscribers.</summary>
    private sealed class Pool(IReadOnlyList<int> subscribers)
    {
        private readonly Dictionary<int, List<TopicIdPartition>> _held = subscribers.ToDictionary(
            static member => member,
            static _ => new List<TopicIdPartition>()
        );

        /// <summary>The subscribers, least loaded first; ties are in member order.</summary>
        internal SortedSet<(int Load, int Member)> ByLoad { get; } =
        [.. subscribers.Select(static member => (0, member))];

        internal int SubscriberCount => subscribers.Count;

        internal List<TopicIdPartition> AssignedTo(int member) => _held[member];

        /// <summary>
        /// Returns the most loaded member that has a partition in this pool, and the least loaded member, if a move
        /// improves the balance. Otherwise returns null.
        /// </summary>
        internal (int From, int To)? FindMove()
        {
            var least = ByLoad.Min;
            foreach (var (load, member) in ByLoad.Reverse())
            {
                if (load - least.Load < 2)
                    return null;
                if (_held[member].Count > 0)
                    return (member, least.Member);
            }

            return null;
        }
    }

    /// <summary>The state of one assignment computation.</summary>
    private sealed class AssignmentBuilder
    {
        private readonly AssignorInput _input;
        private readonly Dictionary<Guid, Pool> _poolOf = [];
        private readonly List<Pool> _pools = [];
        private readonly List<Pool>[] _poolsOf;
        private readonly int[] _loads;
        private readonly HashSet<TopicIdPartition> _taken = [];

        internal AssignmentBuilder(AssignorInput input)
        {
            _input = input;
            _loads = new int[input.Members.Count];
            _poolsOf = [.. input.Members.Select(static _ => new List<Pool>())];
            FormPools();
        }

        internal IReadOnlyList<PartitionSet> Build()
        {
            RetainCurrentAssignments();
            AssignUnassigned();
            while (BalanceOnce())
            {
                // Moving a partition in one pool may unbalance another pool, so repeat until no partition moves.
            }

            return
            [
                .. Enumerable
                    .Range(0, _loads.Length)
                    .Select(i => PartitionSet.Of(_poolsOf[i].SelectMany(pool => pool.AssignedTo(i)))),
            ];
        }

        private void FormPools()
        {
            var subscribers = new SortedDictionary<Guid, List<int>>();
            for (var i = 0; i < _input.Members.Count; i++)
            {
                foreach (var topic in _input.Members[i].Topics)
                {
                    if (!subscribers.TryGetValue(topic, out var list))
                        subscribers.Add(topic, list = []);
                    list.Add(i);
                }
            }

            var bySubscribers = new Dictionary<string, Pool>(StringComparer.Ordinal);
            foreach (var (topic, list) in subscribers)
            {
                var key = string.Join(',', list);
                if (!bySubscribers.TryGetValue(key, out var pool))
                {
                    bySubscribers.Add(key, pool = new Pool(list));
                    _pools.Add(pool);
                    foreach (var member in list)
                        _poolsOf[member].Add(pool);
                }

                _poolOf.Add(topic, pool);
            }
        }

        /// <summary>
        /// Members keep the partitions that still exist and are still subscribed. If two members have the same
        /// partition, the first keeps it.
        /// </summary>
        private void RetainCurrentAssignments()
        {
            for (var i = 0; i < _input.Members.Count; i++)
            {
                var topics = _input.Members[i].Topics.ToHashSet();
                foreach (var partition in _input.Members[i].CurrentAssignment.Partitions)
                {
                    if (
                        !topics.Contains(partition.TopicId)
                        || partition.Partition >= _input.PartitionCounts[partition.TopicId]
                    )
                        continue;
                    if (_taken.Add(partition))
                        AssignPartition(_poolOf[partition.TopicId], i, partition);
                }
            }
        }

        /// <summary>
        /// Assigns the unassigned partitions, starting with the most constrained topics: those with the fewest
        /// subscribers.
        /// </summary>
        private void AssignUnassigned()
        {
            foreach (
                var (topic, pool) in _poolOf
                    .OrderBy(static row => row.Value.SubscriberCount)
                    .ThenBy(static row => row.Key)
            )
            {
                for (var partition = 0; partition < _input.PartitionCounts[topic]; partition++)
                {
                    var free = new TopicIdPartition(topic, partition);
                    if (_taken.Add(free))
                        AssignPartition(pool, pool.ByLoad.Min.Member, free);
                }
            }
        }

        /// <summary>
        /// Balances each pool once, and returns true if any partition moved. Each move reduces the sum of the squared
        /// loads, which guarantees termination.
        /// </summary>
        private bool BalanceOnce()
        {
            var hasMoved = false;
            foreach (var pool in _pools)
            {
                while (pool.FindMove() is var (from, to))
                {
                    var held = pool.AssignedTo(from);
                    var partition = held[^1];
                    held.RemoveAt(held.Count - 1);
                    AddLoad(from, -1);
                    AssignPartition(pool, to, partition);
                    hasMoved = true;
                }
            }

            return hasMoved;
        }

        private void AssignPartition(Pool pool, int member, TopicIdPartition partition)
        {
            pool.AssignedTo(member).Add(partition);
            AddLoad(member, +1);
        }

        private void AddLoad(int member, int change)
        {
            foreach (var pool in _poolsOf[member])
                pool.ByLoad.Remove((_loads[member], member));
            _loads[member] += change;
            foreach (var pool in _poolsOf[member])
                pool.ByLoad.Add((_loads[member], member));
        }
    }
}

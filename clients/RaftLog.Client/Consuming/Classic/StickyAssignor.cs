namespace RaftLog.Client.Consuming.Classic;

/// <summary>
/// Balances partition counts while moving as few partitions as possible. A partition that changes owner stays
/// unassigned for one rebalance (KIP-429), so that its old owner revokes it and rejoins.
/// </summary>
internal static class StickyAssignor
{
    internal const string Name = "cooperative-sticky";

    /// <param name="members">All members.</param>
    /// <param name="partitionsOf">Returns a topic's partition count, or 0 if the topic does not exist.</param>
    internal static Dictionary<string, List<TopicPartition>> Assign(
        IReadOnlyList<GroupSubscription> members,
        Func<string, int> partitionsOf
    )
    {
        var loads = members.ToDictionary(static m => m.MemberId, static _ => 0);
        var subscribers = members
            .OrderBy(static m => m.MemberId, StringComparer.Ordinal)
            .SelectMany(
                static m => m.Topics.Distinct(StringComparer.Ordinal),
                static (m, topic) => (Topic: topic, m.MemberId)
            )
            .GroupBy(static r => r.Topic, static r => r.MemberId)
            .ToDictionary(static t => t.Key, static t => t.ToArray());
        var all = subscribers
            .Keys.Order(StringComparer.Ordinal)
            .SelectMany(t => Enumerable.Range(0, partitionsOf(t)), static (t, p) => new TopicPartition(t, p))
            .ToList();

        var owners = FindOwners(members);
        var next = new Dictionary<TopicPartition, string>();
        foreach (var partition in all)
        {
            if (owners.TryGetValue(partition, out var owner) && subscribers[partition.Topic].Contains(owner))
                AssignTo(partition, owner);
        }

        foreach (var partition in all.Where(p => !next.ContainsKey(p)))
            AssignTo(partition, LeastLoaded(partition));
        while (Balance())
        {
            // Terminates, because each step reduces the imbalance.
        }

        var assignment = members.ToDictionary(static m => m.MemberId, static _ => new List<TopicPartition>());
        foreach (var (partition, member) in next)
        {
            if (!owners.TryGetValue(partition, out var owner) || owner == member)
                assignment[member].Add(partition);
        }

        return assignment;

        void AssignTo(TopicPartition partition, string member)
        {
            next[partition] = member;
            loads[member]++;
        }

        // MinBy does not return null: every topic here has at least one subscriber.
        string LeastLoaded(TopicPartition partition) => subscribers[partition.Topic].MinBy(m => loads[m])!;

        bool Balance()
        {
            var hasMoved = false;
            foreach (var partition in all)
            {
                var (from, to) = (next[partition], LeastLoaded(partition));
                if (loads[from] <= loads[to] + 1)
                    continue;
                loads[from]--;
                AssignTo(partition, to);
                hasMoved = true;
            }

            return hasMoved;
        }
    }

    /// <summary>
    /// Finds each partition's owner. Among conflicting claims the newest generation wins; a tie leaves the partition
    /// unowned.
    /// </summary>
    private static Dictionary<TopicPartition, string> FindOwners(IEnumerable<GroupSubscription> members)
    {
        var claims = members
            .SelectMany(static m => m.Owned, static (m, p) => (Partition: p, m.MemberId, m.Generation))
            .GroupBy(static c => c.Partition);
        var owners = new Dictionary<TopicPartition, string>();
        foreach (var claim in claims)
        {
            var newest = claim.Max(static c => c.Generation);
            var newestClaims = claim.Where(c => c.Generation == newest).ToList();
            if (newestClaims.Count == 1)
                owners[claim.Key] = newestClaims[0].MemberId;
        }

        return owners;
    }
}

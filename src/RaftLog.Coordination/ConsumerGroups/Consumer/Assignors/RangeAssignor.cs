namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

/// <summary>
/// Assigns contiguous ranges of each topic's partitions to its subscribers, in id order; the first subscribers get one
/// extra partition if the count does not divide evenly. Topics with the same subscribers and partition count are
/// co-partitioned. Static members are ordered by instance id, so a restart does not change the assignment.
/// </summary>
internal sealed class RangeAssignor : IAssignor
{
    public string Name => "range";

    public IReadOnlyList<PartitionSet> Assign(AssignorInput input)
    {
        var order = Enumerable
            .Range(0, input.Members.Count)
            .OrderBy(i => input.Members[i].InstanceId ?? input.Members[i].Id, StringComparer.Ordinal)
            .ThenBy(i => input.Members[i].Id, StringComparer.Ordinal)
            .ToList();
        var subscribers = new Dictionary<Guid, List<int>>();
        foreach (var i in order)
        {
            foreach (var topic in input.Members[i].Topics)
            {
                if (!subscribers.TryGetValue(topic, out var list))
                    subscribers.Add(topic, list = []);
                list.Add(i);
            }
        }

        var assigned = input.Members.Select(static _ => new List<TopicIdPartition>()).ToList();
        foreach (var (topic, members) in subscribers)
        {
            var (each, more) = Math.DivRem(input.PartitionCounts[topic], members.Count);
            var next = 0;
            for (var place = 0; place < members.Count; place++)
            {
                for (var count = each + (place < more ? 1 : 0); count > 0; count--)
                    assigned[members[place]].Add(new TopicIdPartition(topic, next++));
            }
        }

        return [.. assigned.Select(PartitionSet.Of)];
    }
}

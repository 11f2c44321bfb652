namespace RaftLog.Client.Consuming.Classic;

/// <summary>
/// Assigns each member a contiguous range of each topic, which co-locates partitions with the same number across
/// topics.
/// </summary>
internal static class RangeAssignor
{
    internal const string Name = "range";

    /// <param name="members">All members.</param>
    /// <param name="partitionsOf">Returns a topic's partition count, or 0 if the topic does not exist.</param>
    internal static Dictionary<string, List<TopicPartition>> Assign(
        IReadOnlyList<GroupSubscription> members,
        Func<string, int> partitionsOf
    )
    {
        var assignment = members.ToDictionary(static m => m.MemberId, static _ => new List<TopicPartition>());

        // Static members keep their position in the order across restarts.
        var ordered = members
            .OrderBy(static m => m.InstanceId is null)
            .ThenBy(static m => m.InstanceId ?? m.MemberId, StringComparer.Ordinal)
            .ToList();
        foreach (var topic in members.SelectMany(static m => m.Topics).Distinct(StringComparer.Ordinal))
        {
            var readers = ordered.FindAll(m => m.Topics.Contains(topic));
            var (each, rest) = Math.DivRem(partitionsOf(topic), readers.Count);
            var next = 0;
            for (var i = 0; i < readers.Count; i++)
            {
                var end = next + each + (i < rest ? 1 : 0);
                for (; next < end; next++)
                    assignment[readers[i].MemberId].Add(new TopicPartition(topic, next));
            }
        }

        return assignment;
    }
}

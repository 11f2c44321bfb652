using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin;

/// <summary>The order in which problem reports list partitions.</summary>
internal static class PartitionOrder
{
    /// <summary>Sorts user topics first, because reports list only a few names, and then by topic and index.</summary>
    internal static IEnumerable<T> UserTopicsFirst<T>(this IEnumerable<T> items, Func<T, TopicPartition> nameOf) =>
        items
            .OrderBy(item => TopicNames.IsInternal(nameOf(item).Topic))
            .ThenBy(item => nameOf(item).Topic, StringComparer.Ordinal)
            .ThenBy(item => nameOf(item).Partition);
}

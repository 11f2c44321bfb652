namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// Decides whether a committed offset is ahead of its output, in a backup or mirror whose partitions are copied
/// independently (ADR 0044). A group may have written to any partition, so its commit is safe only if every partition
/// has all records from before that commit.
/// </summary>
/// <param name="partitions">Each possible output, and a time in Unix ms before which it has every record.</param>
public sealed class OutputProgress(IReadOnlyList<(string Name, long CompleteMs)> partitions)
{
    /// <summary>The time of the latest safe commit. One in the last millisecond may have followed the copy.</summary>
    public long SafeMs { get; } = partitions.Count == 0 ? long.MaxValue : partitions.Min(LastSafeMsOf);

    /// <summary>Returns the partitions that may lack the output of a commit; none if the commit is safe.</summary>
    public List<string> FindBehind(long committedMs) =>
        [.. partitions.Where(each => LastSafeMsOf(each) < committedMs).Select(static each => each.Name)];

    private static long LastSafeMsOf((string Name, long CompleteMs) partition) => partition.CompleteMs - 1;
}

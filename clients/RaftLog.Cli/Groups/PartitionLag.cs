using RaftLog.Admin;

namespace RaftLog.Cli.Groups;

/// <summary>A group's lag in one partition.</summary>
/// <param name="Committed">The committed offset, or null if there is none.</param>
/// <param name="End">The end offset, or null if no leader reported it.</param>
/// <param name="Member">The assigned member, or null if unassigned.</param>
internal sealed record PartitionLag(TopicPartition Name, long? Committed, long? End, GroupMember? Member)
{
    /// <summary>A share group's own count, which excludes the finished records above its start offset.</summary>
    internal long? Unfinished { get; init; }

    /// <summary>True if a share group's position is unknown, because the partition has no leader.</summary>
    internal bool IsOffline { get; init; }

    /// <summary>
    /// Clamped to zero, because the end offset may have been fetched before the group's latest commit.
    /// </summary>
    internal long? Lag => (Unfinished ?? End - Committed) is { } lag ? Math.Max(0, lag) : null;

    /// <summary>
    /// Sums the lag of partitions with a committed offset. Returns null if there are none, or if any of their end
    /// offsets is unknown, since a partial sum would understate the lag.
    /// </summary>
    internal static long? Total(IEnumerable<PartitionLag> partitions) =>
        NullableMath.Sum(
            partitions.Where(static p => p.Committed is not null || p.IsOffline).Select(static p => p.Lag)
        );

    internal Row AddTo(Row row)
    {
        row.Add("topic", Name.Topic);
        row.Add("partition", Name.Partition);
        row.Add("committed", Committed);
        row.Add("end", End);
        row.Add("lag", Lag);
        row.Add("client", Member?.ClientId);
        row.Add("host", Member?.Host, ColumnVisibility.Wide);
        row.Add("member", Member?.MemberId, ColumnVisibility.Wide);
        return row;
    }
}

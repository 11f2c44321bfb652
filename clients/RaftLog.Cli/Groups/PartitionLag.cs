using RaftLog.Server.AdminApi;

namespace RaftLog.Cli.Groups;

/// <summary>How far a group is in one partition.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Committed">The offset of the group's next record; null when it has committed none.</param>
/// <param name="End">Null when no leader says it.</param>
/// <param name="Member">Who reads it; null for nobody.</param>
internal sealed record PartitionLag(TopicPartition Name, long? Committed, long? End, GroupMember? Member)
{
    /// <summary>The end may have been asked for before the group moved.</summary>
    internal long? Lag => End - Committed is { } lag ? Math.Max(0, lag) : null;

    /// <summary>The sum over those with an offset; null when none has one, or when the end of one is not known, since the rest would look better than it is.</summary>
    internal static long? Total(IEnumerable<PartitionLag> partitions) => Figures.Sum(partitions.Where(static p => p.Committed is not null).Select(static p => p.Lag));

    internal Row AddTo(Row row)
    {
        row.Add("topic", Name.Topic);
        row.Add("partition", Name.Partition);
        row.Add("committed", Committed);
        row.Add("end", End);
        row.Add("lag", Lag);
        row.Add("client", Member?.ClientId);
        row.Add("host", Member?.Host, Shown.Wide);
        row.Add("member", Member?.MemberId, Shown.Wide);
        return row;
    }
}

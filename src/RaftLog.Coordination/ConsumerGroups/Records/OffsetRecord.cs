namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>A stored offset (record type 1).</summary>
/// <param name="Topic">The topic, by name.</param>
/// <param name="Committed">The offset; null for a tombstone.</param>
public sealed record OffsetRecord(string GroupId, string Topic, int Partition, CommittedOffset? Committed)
    : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Committed is null;
}

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>
/// One record of <c>__consumer_offsets</c>: a key with a new value, or a tombstone. <see cref="GroupRecordCodec"/>
/// serializes it.
/// </summary>
/// <param name="GroupId">The group id, which also determines the record's partition.</param>
public closed record GroupRecord(string GroupId)
{
    /// <summary>True for a tombstone.</summary>
    public abstract bool IsTombstone { get; }
}

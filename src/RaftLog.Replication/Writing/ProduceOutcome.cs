using RaftLog.Primitives;

namespace RaftLog.Replication.Writing;

/// <summary>The outcome of one produced batch.</summary>
/// <param name="Status">The result status.</param>
/// <param name="BaseOffset">
/// The offset of the first record; for a duplicate, the original's offset. Valid only for Ok.
/// </param>
/// <param name="LogAppendTimeMs">The append time for LogAppendTime topics, -1 otherwise.</param>
/// <param name="LogStartOffset">The partition's first readable offset.</param>
/// <param name="Leader">The leader this replica knows of, for the CurrentLeader hint (KIP-951).</param>
/// <param name="LeaderEpoch">That leader's epoch.</param>
/// <param name="IsDuplicate">True if the batch had already been appended earlier.</param>
public readonly record struct ProduceOutcome(
    ProduceStatus Status,
    Offset BaseOffset,
    long LogAppendTimeMs,
    Offset LogStartOffset,
    NodeId Leader,
    Term LeaderEpoch,
    bool IsDuplicate = false
)
{
    /// <summary>
    /// The latency breakdown. Zero if the batch was not appended or there is no <see cref="IReplicationObserver"/>.
    /// </summary>
    public ProduceTimes Times { get; init; }
}

using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>An idempotent producer as a partition remembers it.</summary>
/// <param name="ProducerId">Its id.</param>
/// <param name="ProducerEpoch">The newest epoch seen.</param>
/// <param name="LastSequence">The last sequence number appended in that epoch (inclusive); -1 for none.</param>
/// <param name="LastTimestampMs">When that was, in ms since the Unix epoch by the leader's clock.</param>
public readonly record struct ProducerDescription(long ProducerId, short ProducerEpoch, int LastSequence, long LastTimestampMs)
{
    /// <summary>That of its last marker; -1 without one.</summary>
    public int CoordinatorEpoch { get; init; } = -1;

    /// <summary>Where its open transaction begins; null without one.</summary>
    public Offset? TransactionFirstOffset { get; init; }
}

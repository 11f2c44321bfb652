using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Producers;

/// <summary>The state of an idempotent producer in one partition.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The newest epoch seen.</param>
/// <param name="LastSequence">The last sequence number appended in that epoch (inclusive); -1 for none.</param>
/// <param name="LastTimestampMs">The time of the last append by the leader's clock, in ms since the Unix epoch.</param>
public readonly record struct ProducerDescription(
    long ProducerId,
    short ProducerEpoch,
    int LastSequence,
    long LastTimestampMs
)
{
    /// <summary>The coordinator epoch of the producer's last marker, or -1.</summary>
    public int CoordinatorEpoch { get; init; } = -1;

    /// <summary>The first offset of the producer's open transaction, or null.</summary>
    public Offset? TransactionFirstOffset { get; init; }

    /// <summary>The timestamp of the coordinator's last marker in this epoch, or null.</summary>
    public long? LastMarkerTimestampMs { get; init; }

    /// <summary>Returns the marker that aborts the open transaction without its coordinator.</summary>
    public TransactionMarker ForcedAbort(long timestampMs) =>
        new(ControlRecordType.Abort, ProducerId, ProducerEpoch, MarkerMetadata.NoCoordinator, timestampMs);
}

using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>Where a producer's last marker is, and the last decision of its coordinator, by which a repeated or late marker is recognised.</summary>
internal sealed record RememberedMarker(Offset Offset, short ProducerEpoch, int CoordinatorEpoch, long TimestampMs);

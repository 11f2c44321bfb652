using RaftLog.Primitives;

namespace RaftLog.Replication.Producers;

/// <summary>
/// The offset of a producer's last marker and its coordinator's last decision. Used to detect duplicate or delayed
/// markers.
/// </summary>
internal sealed record MarkerMetadata(Offset Offset, short ProducerEpoch, int CoordinatorEpoch, long TimestampMs)
{
    /// <summary>
    /// The coordinator epoch written in an operator's marker, so that later markers are not compared with that marker.
    /// </summary>
    internal const int NoCoordinator = -1;
}

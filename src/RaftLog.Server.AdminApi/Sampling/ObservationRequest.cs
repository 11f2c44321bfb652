using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>A request for a broker to observe its own activity for a period of time.</summary>
/// <param name="Duration">The length of the observation window.</param>
/// <param name="Partitions">The partitions whose replicas to sample.</param>
/// <param name="Topic">The topic whose produces to measure, or null for all topics.</param>
/// <param name="MembersOf">The consumer group whose membership changes to report.</param>
internal sealed record ObservationRequest(
    TimeSpan Duration,
    IReadOnlyList<ObservedPartition> Partitions,
    Guid? Topic = null,
    string? MembersOf = null
);

/// <summary>A partition to observe.</summary>
/// <param name="Id">The partition id.</param>
/// <param name="IsRead">True to record the partition's fetches.</param>
/// <param name="ReadFrom">The consumer group's committed offset.</param>
internal sealed record ObservedPartition(PartitionId Id, bool IsRead = false, long? ReadFrom = null);

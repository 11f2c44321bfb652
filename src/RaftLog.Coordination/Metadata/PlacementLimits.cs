using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The controller's knowledge of the brokers' memory and disks, which limits where new partitions go.
/// </summary>
public sealed record PlacementLimits
{
    /// <summary>
    /// The number of replicas on a broker above which new partitions are rejected; null for no limit. Coordinators can
    /// always create their topics.
    /// </summary>
    public int? ReplicasPerBrokerMax { get; init; }

    /// <summary>Returns true for a broker that gets new partitions only if there are too few others.</summary>
    public Func<NodeId, bool> IsShortOfSpace { get; init; } = static _ => false;
}

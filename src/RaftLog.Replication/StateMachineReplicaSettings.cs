using RaftLog.Primitives;

namespace RaftLog.Replication;

/// <summary>The log settings of a <see cref="StateMachineReplica"/>.</summary>
public sealed record StateMachineReplicaSettings
{
    /// <summary>The size at which a segment is rolled. Each new segment starts with a snapshot.</summary>
    public int SegmentBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The number of segments to keep, including the active segment. Older segments are deleted once the following
    /// snapshot is committed.
    /// </summary>
    public int SegmentsKept { get; init; } = 2;

    /// <summary>
    /// Returns false for a leader whose messages the replica must drop. Called on the pump. Null trusts every leader.
    /// </summary>
    public Func<NodeId, bool>? TrustsLeader { get; init; }
}

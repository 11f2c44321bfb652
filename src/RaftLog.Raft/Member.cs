using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// A replica in a configuration. Votes and acknowledgements count only if both the node and the replica UUID match.
/// </summary>
/// <param name="Node">The broker that hosts the replica.</param>
/// <param name="ReplicaUuid">The replica's identity on that broker's disk. A version 8 UUID denotes a witness.</param>
public readonly record struct Member(NodeId Node, Guid ReplicaUuid)
{
    /// <summary>True for a witness: a voter that stores the log's terms but no records (ADR 0012).</summary>
    public bool IsWitness => WitnessId.IsWitness(ReplicaUuid);
}

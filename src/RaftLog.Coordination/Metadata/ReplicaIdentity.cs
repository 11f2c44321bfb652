using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// A broker's identity as a Raft member: its broker id and data directory uuid. A wiped directory gets a new uuid, so
/// the broker is never mistaken for the voter it used to be (ADR 0008).
/// </summary>
/// <param name="Node">The broker id.</param>
/// <param name="NodeUuid">The uuid its data directory was created with; never zero.</param>
public readonly record struct ReplicaIdentity(NodeId Node, Guid NodeUuid)
{
    /// <summary>True for a witness, which is not a data replica and is hidden from clients (ADR 0012).</summary>
    public bool IsWitness => WitnessId.IsWitness(NodeUuid);

    /// <summary>Returns the same broker's witness identity.</summary>
    public ReplicaIdentity AsWitness() => this with { NodeUuid = WitnessId.Of(NodeUuid) };
}

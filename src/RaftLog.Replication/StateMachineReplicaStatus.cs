using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <summary>A snapshot of a <see cref="StateMachineReplica"/>'s status, readable from any thread.</summary>
/// <param name="Health">The replica's health.</param>
/// <param name="CanServe">True for a leader that has committed an entry of its own term.</param>
/// <param name="Leader">The known leader.</param>
/// <param name="Term">The current term.</param>
/// <param name="CommitIndex">The last committed index (inclusive).</param>
/// <param name="LastIndex">The last appended index (inclusive).</param>
/// <param name="Configuration">The voters and learners.</param>
public sealed record StateMachineReplicaStatus(
    ReplicaHealth Health,
    bool CanServe,
    NodeId Leader,
    Term Term,
    LogIndex CommitIndex,
    LogIndex LastIndex,
    RaftConfiguration Configuration
)
{
    /// <summary>True while a voter change is uncommitted, so the former voters are still needed.</summary>
    public bool ChangesVoters { get; init; }

    /// <summary>
    /// True while this replica is suspect or refilling, so its vote does not count toward a majority.
    /// </summary>
    public bool IsSuspect { get; init; }

    /// <summary>True while a corrupt log is closed until other replicas repair it, or a leader refills it.</summary>
    public bool AwaitsLeader { get; init; }
}

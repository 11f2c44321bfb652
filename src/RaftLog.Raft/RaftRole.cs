namespace RaftLog.Raft;

/// <summary>The role of a replica (Raft figure 4, plus the pre-candidate of thesis §9.6).</summary>
/// <remarks>
/// Follower → PreCandidate: election timeout. PreCandidate → Candidate: the pre-vote is won. PreCandidate → Follower: a
/// leader or a higher term appears, or the pre-vote is lost. Candidate → Leader: a quorum voted and the self-vote is
/// durable. Candidate → Follower: another leader, a higher term or a lost election. Leader → Follower: a higher term, a
/// lost quorum, or the leader's removal is committed. A learner is a follower that never campaigns.
/// </remarks>
public enum RaftRole : byte
{
    /// <summary>Accepts entries from the leader, and campaigns after an election timeout.</summary>
    Follower,

    /// <summary>Requests pre-votes, without changing its term.</summary>
    PreCandidate,

    /// <summary>Asks for votes in a new term.</summary>
    Candidate,

    /// <summary>Accepts proposals and replicates them.</summary>
    Leader,
}

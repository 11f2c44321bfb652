namespace RaftLog.Raft;

/// <summary>Whether a set of votes elects a leader, and what is known about that leader's log (ADR 0028).</summary>
public enum QuorumResult
{
    /// <summary>The votes elect no leader.</summary>
    None,

    /// <summary>The votes elect a leader that has every committed entry.</summary>
    Complete,

    /// <summary>
    /// The votes elect the replica with the best remaining log. It lacks a committed entry only if every voter has lost
    /// that entry.
    /// </summary>
    BestRemaining,
}

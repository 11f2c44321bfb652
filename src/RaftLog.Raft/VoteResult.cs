namespace RaftLog.Raft;

/// <summary>
/// The result in a vote or pre-vote response. It replaces the paper's <c>voteGranted</c>, because the vote of a replica
/// that may have lost data counts differently (ADR 0028).
/// </summary>
public enum VoteResult
{
    /// <summary>The voter rejects the candidate.</summary>
    Rejected,

    /// <summary>Granted by a voter that has every entry that it ever acknowledged.</summary>
    Granted,

    /// <summary>Granted by a voter that may have lost acknowledged entries.</summary>
    GrantedBySuspect,

    /// <summary>
    /// Granted by a voter that cannot vouch for the candidate's log: a suspect that may also have lost a membership
    /// change, or a witness that is ahead of the candidate.
    /// </summary>
    GrantedUnchecked,

    /// <summary>Granted by a refilling voter, without a comparison of the logs.</summary>
    GrantedByRefilling,

    /// <summary>Granted by a refilling voter that has checked the candidate's log against its election floor.</summary>
    GrantedByRefillingWithFloor,
}

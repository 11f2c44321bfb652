namespace RaftLog.Raft;

/// <summary>The state of one voter in an election, which determines how its vote counts (ADR 0028).</summary>
public enum VoterState
{
    /// <summary>No vote: the voter is unreachable, has not responded, or rejects the candidate.</summary>
    Unavailable,

    /// <summary>
    /// The voter has every entry that it ever acknowledged, and the candidate's log is at least as up to date.
    /// </summary>
    Clean,

    /// <summary>The voter may have lost acknowledged entries.</summary>
    Suspect,

    /// <summary>The voter is suspect, and may also have lost a membership change.</summary>
    Outdated,

    /// <summary>
    /// The voter lost its log and is refilling, so its vote proves nothing about the candidate's log.
    /// </summary>
    Refilling,

    /// <summary>The voter is refilling, and already holds entries that the candidate lacks.</summary>
    RefillingAhead,

    /// <summary>
    /// The voter is refilling, and has checked the candidate's log against its own log and its
    /// <see cref="RestoredState.ElectionFloor"/>.
    /// </summary>
    RefillingWithFloor,

    /// <summary>The voter is a witness that knows of entries that the candidate lacks.</summary>
    WitnessAhead,
}

namespace RaftLog.Raft;

/// <summary>What one voter contributes to the election of a candidate (ADR 0028).</summary>
public enum VoterState
{
    /// <summary>No vote: the voter is unreachable, has not responded, or rejects the candidate.</summary>
    Unavailable,

    /// <summary>It has every entry that it ever acknowledged, and the candidate's log is at least as up to date.</summary>
    Clean,

    /// <summary>It may have lost entries that it acknowledged.</summary>
    Suspect,

    /// <summary>It is suspect, and may have forgotten a membership change too.</summary>
    Outdated,

    /// <summary>It lost its log and is being refilled, so its vote says nothing about the candidate's log.</summary>
    Refilling,

    /// <summary>It is being refilled, and already holds entries that the candidate lacks.</summary>
    RefillingAhead,

    /// <summary>It is being refilled, and has checked the candidate's log against its own and against its <see cref="RestoredState.ElectionFloor"/>.</summary>
    RefillingWithFloor,

    /// <summary>It is a witness that knows of entries which the candidate lacks.</summary>
    WitnessAhead,
}

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>The next step with a log. <see cref="Use"/> and the steps after it end the recovery.</summary>
internal enum RecoveryStep
{
    /// <summary>Opens the log again, and skips corrupt ranges.</summary>
    SkipRanges,

    /// <summary>Marks the replica as suspect, and truncates the log before its lost tail.</summary>
    DiscardTail,

    /// <summary>Turns the lost tail into a corrupt range, so that no index or offset is used twice.</summary>
    ContinueAfterLostTail,

    /// <summary>Rebuilds the state from a log with skipped ranges.</summary>
    Replay,

    /// <summary>Closes the log until other replicas have supplied its skipped ranges.</summary>
    CloseForRepair,

    /// <summary>Closes the log until its read error passes.</summary>
    CloseForReadError,

    /// <summary>Quarantines the log, and opens an empty log. The term and the vote stay.</summary>
    Refill,

    /// <summary>Starts the replica.</summary>
    Use,

    /// <summary>Keeps the log closed until it is repaired, or until a leader can refill it.</summary>
    AwaitLeader,

    /// <summary>Keeps the log closed until it is repaired.</summary>
    StayClosed,

    /// <summary>Fails, so that the caller opens the replica again when the read error may have passed.</summary>
    Retry,

    /// <summary>Fails, so that the caller opens the replica again with current metadata.</summary>
    AwaitMetadata,
}

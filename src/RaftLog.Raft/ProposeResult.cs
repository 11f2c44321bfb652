namespace RaftLog.Raft;

/// <summary>The result of a proposal. Any result other than <see cref="Accepted"/> leaves the log unchanged.</summary>
public enum ProposeResult : byte
{
    /// <summary>
    /// Appended to the leader's log. The entry may still be lost in a leader change; the driver learns the outcome from
    /// commits.
    /// </summary>
    Accepted,

    /// <summary>This replica is not the leader.</summary>
    NotLeader,

    /// <summary>A leadership transfer is in progress; retry, probably on the new leader.</summary>
    TransferInProgress,

    /// <summary>The bound on uncommitted bytes is reached; retry when commits have caught up.</summary>
    TooManyUncommitted,

    /// <summary>
    /// Another configuration change is in progress, or the change is invalid for the current configuration.
    /// </summary>
    ConfigurationChangeRefused,
}

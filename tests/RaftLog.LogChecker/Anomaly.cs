namespace RaftLog.LogChecker;

/// <summary>What must never be seen with idempotent producers that wait for all replicas.</summary>
public enum Anomaly
{
    /// <summary>One offset with two values, in acknowledgements and readings together.</summary>
    InconsistentOffset,

    /// <summary>One value at two offsets, or in two partitions.</summary>
    Duplicate,

    /// <summary>Acknowledged, and the last reading went past its offset without finding it.</summary>
    LostWrite,

    /// <summary>Acknowledged, and the log ends before its offset.</summary>
    Unseen,

    /// <summary>
    /// A consumed record is missing from the final read: it was visible before it was committed, or was rolled back.
    /// </summary>
    Vanished,

    /// <summary>A value whose producer was told that it was not written.</summary>
    FailedWriteVisible,

    /// <summary>A value that nobody sent, or that was read or acknowledged before it was sent.</summary>
    OutOfNowhere,

    /// <summary>A later record of one producer in a partition has a lower offset than an earlier one.</summary>
    ReorderedSend,

    /// <summary>A consumer was given an offset at or below one it had passed, without going back itself.</summary>
    ReorderedRead,

    /// <summary>A consumer was carried over an offset that holds a record.</summary>
    SkippedRead,

    /// <summary>A returned end offset is lower than one that a client had observed before the request.</summary>
    HighWatermarkRegression,

    /// <summary>
    /// The end was told lower than a record that had been acknowledged before the question was asked.
    /// </summary>
    StaleEnd,

    /// <summary>
    /// An epoch that falls as the offset (or the index of a replica's entries) rises, or one offset with two epochs.
    /// </summary>
    EpochOrder,

    /// <summary>Two replicas hold different entries at one index, or one lacks what the other has.</summary>
    ReplicaInequality,
}

namespace RaftLog.Chaos.Histories;

/// <summary>Violations of the guarantees for idempotent producers with acks=all.</summary>
public enum Anomaly
{
    /// <summary>One offset has two different values across acknowledgements and reads.</summary>
    InconsistentOffset,

    /// <summary>One value at two offsets, or in two partitions.</summary>
    Duplicate,

    /// <summary>The final read passed an acknowledged record's offset without finding the record.</summary>
    LostWrite,

    /// <summary>The log ends before an acknowledged record's offset.</summary>
    Unseen,

    /// <summary>
    /// A consumed record is missing from the final read: it was visible before it was committed, or was rolled back.
    /// </summary>
    Vanished,

    /// <summary>A value is visible although its send definitely failed.</summary>
    FailedWriteVisible,

    /// <summary>A value was never sent, or was read or acknowledged before it was sent.</summary>
    OutOfNowhere,

    /// <summary>A later record of one producer in a partition has a lower offset than an earlier one.</summary>
    ReorderedSend,

    /// <summary>A consumer received an offset at or below one that it had already read, without seeking.</summary>
    ReorderedRead,

    /// <summary>A consumer skipped an offset that holds a record, without seeking.</summary>
    SkippedRead,

    /// <summary>A returned end offset is lower than one that a client had observed before the request.</summary>
    HighWatermarkRegression,

    /// <summary>A returned end offset excludes a record that was acknowledged before the request.</summary>
    StaleEnd,

    /// <summary>
    /// An epoch that falls as the offset (or the index of a replica's entries) rises, or one offset with two epochs.
    /// </summary>
    EpochOrder,

    /// <summary>Two replicas hold different entries at one index, or one lacks what the other has.</summary>
    ReplicaInequality,
}

namespace RaftLog.Replication.Reading;

/// <summary>The outcome of a read.</summary>
public enum ReadStatus : byte
{
    /// <summary>Success. There are no batches if the reader has reached the end of the visible log.</summary>
    Ok,

    /// <summary>
    /// The batches are no longer in memory: read again with <c>Partition.ReadFromDisk</c> on a thread that may
    /// block.
    /// </summary>
    NotInMemory,

    /// <summary>Below the log start or above the log end.</summary>
    OffsetOutOfRange,

    /// <summary>This replica is not the leader.</summary>
    NotLeader,

    /// <summary>The leader has not yet committed an entry in its term; retry.</summary>
    NotYetServing,

    /// <summary>The disk failed or the log is corrupt.</summary>
    StorageError,

    /// <summary>
    /// The records at this offset are corrupt, and no other replica has them. Other offsets are still readable.
    /// </summary>
    Corrupt,

    /// <summary>The topic was deleted, or the broker is stopping.</summary>
    Closed,

    /// <summary>The batches are only in the object store: read again with <c>Partition.Tiering.ReadAsync</c>.</summary>
    Remote,
}

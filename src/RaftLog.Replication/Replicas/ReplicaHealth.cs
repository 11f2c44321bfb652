namespace RaftLog.Replication.Replicas;

/// <summary>
/// The health of a replica. Every state except <see cref="Healthy"/> rejects writes with a retriable error.
/// </summary>
public enum ReplicaHealth : byte
{
    /// <summary>Serves reads and writes.</summary>
    Healthy,

    /// <summary>The disk is full. Reads work, and writes resume automatically when space is freed.</summary>
    DiskFull,

    /// <summary>
    /// A write or fsync failed. The replica is offline until the broker reopens it, which is retried automatically.
    /// </summary>
    Failed,

    /// <summary>
    /// The durable part of the log is corrupt. The log is kept for inspection, and is neither served nor overwritten.
    /// </summary>
    Damaged,

    /// <summary>The topic was deleted, or the broker is stopping.</summary>
    Closed,
}

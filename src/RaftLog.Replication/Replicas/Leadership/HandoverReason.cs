namespace RaftLog.Replication.Replicas.Leadership;

internal enum HandoverReason : byte
{
    None,

    /// <summary>Another replica is preferred, and in sync.</summary>
    Preferred,

    /// <summary>This replica is about to leave the group.</summary>
    Leaving,

    /// <summary>The log is corrupt, and other replicas may have the entries intact.</summary>
    Corrupt,

    /// <summary>
    /// The log is corrupt and this leader has committed nothing in its term, possibly because followers need the
    /// corrupt entries.
    /// </summary>
    Stuck,

    DiskFull,

    /// <summary>The disk hangs, or is much slower than those of the other brokers.</summary>
    DiskFailed,

    /// <summary>The broker is about to stop.</summary>
    Draining,

    /// <summary>The broker is in maintenance mode, or is cut off from the controller.</summary>
    Maintenance,
}

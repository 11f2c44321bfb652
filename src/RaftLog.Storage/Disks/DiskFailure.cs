namespace RaftLog.Storage.Disks;

/// <summary>The category of a disk error, which determines its blast radius.</summary>
public enum DiskFailure : byte
{
    /// <summary>The device failed (EIO and the like): the replica fails.</summary>
    Io,

    /// <summary>No space or quota left: writes are rejected with a retriable error, and resume automatically.</summary>
    Full,

    /// <summary>The path is missing, already exists or is not accessible: a startup or configuration error.</summary>
    Access,

    /// <summary>Out of file descriptors or memory: the operation fails and may be retried.</summary>
    Resources,
}

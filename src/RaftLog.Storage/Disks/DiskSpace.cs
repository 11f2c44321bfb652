namespace RaftLog.Storage.Disks;

/// <summary>Space on a file system, in bytes.</summary>
/// <param name="Free">The space available to this process.</param>
/// <param name="Total">The file system's size.</param>
public readonly record struct DiskSpace(long Free, long Total)
{
    /// <summary>False if the file system reports no size, as ramfs and some FUSE file systems do.</summary>
    public bool IsKnown => Total > 0;
}

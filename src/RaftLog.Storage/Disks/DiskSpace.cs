using RaftLog.Primitives;

namespace RaftLog.Storage.Disks;

/// <summary>Space on a file system, in bytes.</summary>
/// <param name="Free">The space available to this process.</param>
/// <param name="Total">The file system's size.</param>
public readonly record struct DiskSpace(long Free, long Total)
{
    /// <summary>False if the file system reports no size, as ramfs and some FUSE file systems do.</summary>
    public bool IsKnown => Total > 0;

    /// <summary>The unused space that only root may write.</summary>
    public long RootReserved { get; init; }

    /// <summary>Null if the file system has no fixed number of inodes, or does not report it.</summary>
    public (long Free, long Total)? Inodes { get; init; }

    /// <summary>The free percentage of the bytes or of the inodes, whichever is lower.</summary>
    public int FreePercent =>
        Math.Min(FreeSpaceRule.FreePercent(Free, Total), FreeSpaceRule.FreePercent(Inodes?.Free, Inodes?.Total));
}

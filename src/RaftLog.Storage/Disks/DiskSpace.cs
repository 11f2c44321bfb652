namespace RaftLog.Storage.Disks;

/// <summary>Space on a file system, in bytes.</summary>
/// <param name="Free">The space available to this process.</param>
/// <param name="Total">The file system's size.</param>
public readonly record struct DiskSpace(long Free, long Total);

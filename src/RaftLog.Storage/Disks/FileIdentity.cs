namespace RaftLog.Storage.Disks;

/// <summary>Metadata that distinguishes a file from any copy of it.</summary>
/// <param name="Inode">The inode number.</param>
/// <param name="BornAt">The birth time, in ns since the Unix epoch. No program can set it.</param>
public readonly record struct FileIdentity(ulong Inode, long BornAt);

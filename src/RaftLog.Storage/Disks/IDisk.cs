namespace RaftLog.Storage.Disks;

/// <summary>
/// The abstraction for all disk access. Paths are relative to the disk's root and use '/' as the separator. Calls
/// block, so they are not made from a group's pump.
/// </summary>
/// <remarks>
/// Guarantees only what POSIX guarantees after a power failure. Data is durable after <see cref="IDiskFile.SyncData"/>.
/// A create, rename or delete is durable after <see cref="SyncDirectory"/> on the parent folder. Every failure is a
/// <see cref="DiskException"/>.
/// </remarks>
public interface IDisk
{
    /// <summary>Opens or creates a file, according to <paramref name="mode"/>.</summary>
    /// <exception cref="DiskException">
    /// The file is missing, already exists or is not accessible, or the disk is full.
    /// </exception>
    IDiskFile Open(string path, DiskOpenMode mode);

    /// <summary>True when a file of this name exists.</summary>
    /// <exception cref="DiskException">The lookup failed. An error never counts as a missing file.</exception>
    bool FileExists(string path);

    /// <summary>
    /// The names (not paths) of the files in <paramref name="directory"/>, in ordinal order; empty when it does not
    /// exist.
    /// </summary>
    IReadOnlyList<string> ListFiles(string directory);

    /// <summary>
    /// The names of the folders in <paramref name="directory"/>, in ordinal order; empty when it does not exist.
    /// </summary>
    IReadOnlyList<string> ListDirectories(string directory);

    /// <summary>Creates a folder and its parents; nothing happens when it exists.</summary>
    void CreateDirectory(string directory);

    /// <summary>Renames a file or a folder, replacing a file of the new name.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file; nothing happens when it does not exist. Open handles keep reading it.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a folder recursively; nothing happens when it does not exist.</summary>
    void DeleteDirectory(string directory);

    /// <summary>Makes creations, renames and deletions in <paramref name="directory"/> durable.</summary>
    void SyncDirectory(string directory);

    /// <summary>
    /// Takes an exclusive lock on the file <paramref name="path"/>, which is created if missing and never deleted. The
    /// lock excludes other processes, and other callers in this process. It is released by
    /// <see cref="IDisposable.Dispose"/> or on process exit.
    /// </summary>
    /// <returns>The lock; null if it is already held.</returns>
    /// <exception cref="DiskException">The file could not be created or locked for another reason.</exception>
    IDisposable? TryLock(string path);

    /// <summary>Returns the file system's available and total bytes.</summary>
    DiskSpace GetSpace();

    /// <summary>Returns an identity that distinguishes a file from any copy of it, and survives a rename.</summary>
    /// <returns>Null if the file system or the operating system does not report birth times.</returns>
    FileIdentity? Identify(string path);

    /// <summary>
    /// True if <see cref="Rename"/> may replace a file non-atomically, by removing the target first. A crash between
    /// the two steps leaves the source file in place and no target file.
    /// </summary>
    bool ReplacesInTwoSteps { get; }
}

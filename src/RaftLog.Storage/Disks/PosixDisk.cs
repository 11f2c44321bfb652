using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>
/// A disk backed by real files under one root folder. Designed for POSIX, but also runs on Windows
/// (<see cref="WindowsFiles"/>), where folders cannot be synced and NTFS journals directory changes instead.
/// </summary>
/// <remarks>
/// Thread-safe. Files are opened without sharing checks: <see cref="TryLock"/> keeps other processes out.
/// </remarks>
public sealed class PosixDisk : IDisk
{
    /// <summary>Allows concurrent handles, and deleting a segment while a reader still has it open.</summary>
    private const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    private readonly string _root;

    /// <summary>Uses <paramref name="root"/>, which is created with its parents when it does not exist.</summary>
    /// <exception cref="DiskException">The folder is missing and cannot be created.</exception>
    public PosixDisk(string root)
    {
        _root = Path.GetFullPath(root);
        WrapErrors(_root, () => CreatePrivateDirectory(_root));
    }

    /// <summary>The root's absolute path, for messages.</summary>
    public string Root => _root;

    /// <summary>Whether direct reads and writes may use <c>O_DIRECT</c>, which needs Linux.</summary>
    public bool AllowsDirectIo { get; init; }

    /// <summary>Receives the size of each write that has bypassed the page cache. Must not block or throw.</summary>
    public Action<long>? OnDirectWrite { get; init; }

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        var full = FullPath(path);
        var (fileMode, access) = mode switch
        {
            DiskOpenMode.Read or DiskOpenMode.ReadDirect => (FileMode.Open, FileAccess.Read),
            DiskOpenMode.ReadWrite => (FileMode.Open, FileAccess.ReadWrite),
            DiskOpenMode.CreateNew => (FileMode.CreateNew, FileAccess.ReadWrite),
            DiskOpenMode.OpenOrCreate => (FileMode.OpenOrCreate, FileAccess.ReadWrite),
            _ => throw new ArgumentOutOfRangeException(nameof(mode)),
        };
        SafeFileHandle OpenHandle() => File.OpenHandle(full, fileMode, access, Sharing);
        var handle = WrapErrors(full, () => OperatingSystem.IsWindows() ? WindowsFiles.Open(OpenHandle) : OpenHandle());
        var allowsDirectIo = AllowsDirectIo && DirectWriter.IsSupported;
        return new PosixDiskFile(handle, full, allowsDirectIo, OnDirectWrite)
        {
            ReadsDirect = mode == DiskOpenMode.ReadDirect && allowsDirectIo && DirectReader.TryEnable(handle),
        };
    }

    /// <inheritdoc/>
    public bool FileExists(string path)
    {
        // File.Exists returns false after any error. Attributes throws, and has all bits set for a missing file.
        var full = FullPath(path);
        return WrapErrors(full, () => !new FileInfo(full).Attributes.HasFlag(FileAttributes.Directory));
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => List(directory, Directory.GetFiles);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => List(directory, Directory.GetDirectories);

    /// <inheritdoc/>
    public void CreateDirectory(string directory)
    {
        var full = FullDirectory(directory);
        WrapErrors(full, () => CreatePrivateDirectory(full));
    }

    /// <summary>
    /// Uses mode 0700, because the data includes records and SCRAM keys. An existing directory keeps its mode.
    /// </summary>
    private static DirectoryInfo CreatePrivateDirectory(string path) =>
        OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(path)
            : Directory.CreateDirectory(
                path,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        var (source, target) = (FullPath(from), FullPath(to));
        if (OperatingSystem.IsWindows())
        {
            WrapErrors(source, () =>
            {
                WindowsFiles.Rename(source, target);
                return true;
            });
            return;
        }

        // Avoid File.Move, which falls back to a non-atomic copy across file systems.
        if (PosixCalls.Rename(source, target) != 0)
            throw DiskErrors.FromLastError(source, $"rename to {target}");
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        var full = FullPath(path);
        try
        {
            if (OperatingSystem.IsWindows())
                WindowsFiles.Delete(full);
            else
                File.Delete(full);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The file or its folder is already deleted.
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, full);
        }
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string directory)
    {
        var full = FullPath(directory);
        try
        {
            Directory.Delete(full, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // Already deleted.
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, full);
        }
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory)
    {
        var full = FullDirectory(directory);

        // Windows refuses to flush a folder's handle without backup privileges, and NTFS logs its metadata itself.
        if (OperatingSystem.IsWindows())
            return;
        using var handle = OpenDirectory(full);
        FileSync.SyncAll(handle, full);
    }

    /// <summary>
    /// Flushes the root's whole file system (syncfs). This is cheaper than many fdatasyncs if the data directory has a
    /// dedicated file system. After a failure, sync each file to find which one is affected.
    /// </summary>
    /// <returns>False where the system has no such call; nothing was flushed then.</returns>
    /// <exception cref="DiskException">Something on the file system could not be written.</exception>
    public bool TrySyncFileSystem()
    {
        if (!OperatingSystem.IsLinux())
            return false;
        using var handle = OpenDirectory(_root);
        if (PosixCalls.SyncFs(handle) != 0)
            throw DiskErrors.FromLastError(_root, "syncfs");
        return true;
    }

    /// <inheritdoc/>
    public IDisposable? TryLock(string path)
    {
        var full = FullPath(path);
        var handle = OpenUnshared(full);
        if (handle is null || OperatingSystem.IsWindows())
            return handle;

        // .NET uses flock for unshared files, but continues silently if locking is unsupported or disabled. An explicit
        // call reports errors.
        if (PosixCalls.FLock(handle, PosixCalls.LockExclusive | PosixCalls.LockNonBlocking) == 0)
            return handle;
        var isHeld = DiskErrors.IsLastErrorWouldBlock();
        var failure = DiskErrors.FromLastError(full, "flock");
        handle.Dispose();
        return isHeld ? null : throw failure;
    }

    /// <inheritdoc/>
    public DiskSpace GetSpace() => WrapErrors(_root, () =>
        {
            // On Unix any path will do: DriveInfo asks statvfs about the path itself.
            var drive = new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(_root)! : _root);
            return FileStatus.MeasureVolume(_root) ?? new DiskSpace(drive.AvailableFreeSpace, drive.TotalSize);
        });

    /// <inheritdoc/>
    /// <remarks>
    /// Linux only. Uses statx, because programs can change the creation time that .NET reports on Linux.
    /// </remarks>
    public FileIdentity? Identify(string path) =>
        OperatingSystem.IsLinux() ? FileStatus.Identify(FullPath(path)) : null;

    /// <inheritdoc/>
    /// <remarks>
    /// True on Windows, where the file system or an open handle to the target can prevent an atomic replace.
    /// </remarks>
    public bool ReplacesInTwoSteps => OperatingSystem.IsWindows();

    private static SafeFileHandle? OpenUnshared(string full)
    {
        try
        {
            return File.OpenHandle(full, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (DiskErrors.IsSharingViolation(e.HResult))
        {
            return null;
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, full);
        }
    }

    private static SafeFileHandle OpenDirectory(string full)
    {
        var descriptor = PosixCalls.Open(full, PosixCalls.OpenDirectoryFlags);
        if (descriptor < 0)
            throw DiskErrors.FromLastError(full, "open");
        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    private string[] List(string directory, Func<string, string[]> enumerate)
    {
        var full = FullDirectory(directory);
        try
        {
            var names = enumerate(full);
            for (var i = 0; i < names.Length; i++)
                names[i] = Path.GetFileName(names[i]);
            Array.Sort(names, StringComparer.Ordinal);
            return names;
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, full);
        }
    }

    private static T WrapErrors<T>(string path, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    private string FullPath(string path) => Path.Combine(_root, DiskPath.Check(path));

    private string FullDirectory(string directory) => Path.Combine(_root, DiskPath.CheckDirectory(directory));
}

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>Makes an open file or directory durable, and throws if the system call fails.</summary>
/// <remarks>
/// On Unix, <see cref="RandomAccess.FlushToDisk"/> and <see cref="FileStream.Flush(bool)"/> can return normally after a
/// failed fsync, and .NET has no fdatasync. So the broker syncs only through this class.
/// </remarks>
internal static class FileSync
{
    private const int Einval = 22;
    private const int Enotty = 25;
    private const int EnotsupMac = 45;
    private const int EopnotsuppMac = 102;

    /// <summary>Syncs the content and all metadata. Windows cannot sync a directory.</summary>
    /// <param name="handle">The file or directory.</param>
    /// <param name="path">Its path, for the error message.</param>
    /// <exception cref="DiskException">The sync failed, and unsynced data may be lost.</exception>
    internal static void SyncAll(SafeFileHandle handle, string path)
    {
        if (OperatingSystem.IsWindows())
            FlushFileBuffers(handle, path);
        else if (OperatingSystem.IsMacOS())
            FullFSync(handle, path, PosixCalls.FullFSyncOnce);
        else
            FSync(handle, path);
    }

    /// <summary>Like <see cref="SyncAll"/>, but on Linux without metadata that reads do not need.</summary>
    internal static void SyncData(SafeFileHandle handle, string path)
    {
        if (!OperatingSystem.IsLinux())
            SyncAll(handle, path);
        else if (PosixCalls.FDataSync(handle) != 0)
            throw DiskErrors.FromLastError(path, "fdatasync");
    }

    /// <summary>
    /// On macOS, fsync leaves the data in the drive's cache, so it is only the fallback for a file system without
    /// F_FULLFSYNC. After any other error, an fsync could succeed although the kernel has dropped the dirty pages.
    /// </summary>
    internal static void FullFSync(SafeFileHandle handle, string path, Func<SafeFileHandle, int> fullFSync)
    {
        if (PosixCalls.RetryOnEintr(handle, fullFSync) != -1)
            return;
        if (Marshal.GetLastPInvokeError() is not (Einval or Enotty or EnotsupMac or EopnotsuppMac))
            throw DiskErrors.FromLastError(path, "fcntl(F_FULLFSYNC)");
        FSync(handle, path);
    }

    private static void FSync(SafeFileHandle handle, string path)
    {
        if (PosixCalls.FSync(handle) != 0)
            throw DiskErrors.FromLastError(path, "fsync");
    }

    private static void FlushFileBuffers(SafeFileHandle handle, string path)
    {
        try
        {
            RandomAccess.FlushToDisk(handle);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }
}

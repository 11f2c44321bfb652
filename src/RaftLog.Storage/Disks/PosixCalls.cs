using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>
/// System calls that .NET does not expose: syncs that report their errors, flock, statx, and a rename that never falls
/// back to a copy.
/// </summary>
internal static partial class PosixCalls
{
    public const int LockExclusive = 2;
    public const int LockNonBlocking = 4;
    public const int AdviceDontNeed = 4;
    public const int AdviceHugePage = 14;
    public const int SetStatusFlags = 4;

    private const int Interrupted = 4;
    private const int FullFSyncMac = 51;
    private const int OpenCloseOnExecLinux = 0x80000;
    private const int OpenCloseOnExecMac = 0x1000000;

    /// <summary>
    /// O_RDONLY with O_CLOEXEC. O_DIRECTORY is omitted because its value differs between architectures, and opening a
    /// regular file by mistake only syncs that file.
    /// </summary>
    public static int OpenDirectoryFlags => OperatingSystem.IsMacOS() ? OpenCloseOnExecMac : OpenCloseOnExecLinux;

    public static int FDataSync(SafeFileHandle file) => RetryOnEintr(file, FDataSyncOnce);

    public static int FSync(SafeFileHandle file) => RetryOnEintr(file, FSyncOnce);

    /// <summary>fcntl(F_FULLFSYNC) of macOS. The caller retries on EINTR.</summary>
    public static int FullFSyncOnce(SafeFileHandle file) => FControlWithoutArgument(file, FullFSyncMac);

    public static int SyncFs(SafeFileHandle file) => RetryOnEintr(file, SyncFsOnce);

    public static int FLock(SafeFileHandle file, int operation) =>
        RetryOnEintr((file, operation), static call => FLockOnce(call.file, call.operation));

    public static int Open(string path, int flags) =>
        RetryOnEintr((path, flags), static call => OpenOnce(call.path, call.flags));

    /// <summary>statx, which never fails with EINTR.</summary>
    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> status);

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int StatVfs(string path, Span<long> status);

    /// <summary>posix_fallocate, which returns its error number.</summary>
    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    public static partial int FAllocate(SafeFileHandle file, long offset, long length);

    /// <summary>posix_fadvise, which returns its error number.</summary>
    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    public static partial int FAdvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "madvise")]
    public static partial int MAdvise(nint address, nuint length, int advice);

    /// <summary>fcntl. Linux only, where a variadic integer is passed like any other.</summary>
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    public static partial int FControl(SafeFileHandle file, int command, int argument);

    /// <summary>rename, which POSIX does not allow to fail with EINTR.</summary>
    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    /// <summary>
    /// Retries a system call on EINTR, which is not a real failure. It occurs on network and user-space file systems.
    /// </summary>
    internal static int RetryOnEintr<T>(T argument, Func<T, int> call)
    {
        while (true)
        {
            var result = call(argument);
            if (result != -1 || Marshal.GetLastPInvokeError() != Interrupted)
                return result;
        }
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSyncOnce(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSyncOnce(SafeFileHandle file);

    /// <summary>Passes no variadic argument, and so also fits the calling convention of macOS on Arm64.</summary>
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FControlWithoutArgument(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    private static partial int SyncFsOnce(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FLockOnce(SafeFileHandle file, int operation);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenOnce(string path, int flags);
}

using System.Runtime.InteropServices;

namespace RaftLog.Storage.Disks;

/// <summary>
/// Reads metadata with Linux's statx and statvfs. Their layouts are the same on all 64-bit architectures, in native
/// byte order.
/// </summary>
internal static class FileStatus
{
    private const int StatusBytes = 256;
    private const int CurrentDirectory = -100;
    private const uint InodeAndBirth = 0x100 | 0x800;
    private const int InodeOffset = 32;
    private const int BirthSecondsOffset = 80;
    private const int BirthNanosecondsOffset = 88;
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Returns null on other systems, and after an error. Unlike .NET's API, it counts inodes.</summary>
    public static DiskSpace? MeasureVolume(string path)
    {
        Span<long> status = stackalloc long[StatusBytes / sizeof(long)];
        if (
            !OperatingSystem.IsLinux()
            || !Environment.Is64BitProcess
            || PosixCalls.StatVfs(path, status) != 0
            || status is not [_, var blockBytes, var blocks, var unused, var available, var files, _, var freeFiles, ..]
        )
            return null;
        return new(BytesOf(available), BytesOf(blocks))
        {
            RootReserved = BytesOf(unused - available),

            // A file system that allocates inodes on demand reports 0 in total, or -1 free.
            Inodes = files > 0 && freeFiles >= 0 && freeFiles <= files ? (freeFiles, files) : null,
        };

        long BytesOf(long count) => long.CreateSaturating((Int128)Math.Max(0, count) * blockBytes);
    }

    /// <summary>
    /// Returns null if the file system does not record birth times, libc or the kernel lacks statx, or a container
    /// blocks the call.
    /// </summary>
    /// <exception cref="DiskException">An I/O error.</exception>
    public static FileIdentity? Identify(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        try
        {
            if (PosixCalls.Statx(CurrentDirectory, path, flags: 0, InodeAndBirth, status) != 0)
                return Marshal.GetLastPInvokeError() == DiskErrors.Eio
                    ? throw DiskErrors.FromLastError(path, "statx")
                    : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }

        // stx_mask reports which fields were filled in.
        if ((BitConverter.ToUInt32(status) & InodeAndBirth) != InodeAndBirth)
            return null;
        var bornAt =
            (BitConverter.ToInt64(status[BirthSecondsOffset..]) * NanosecondsPerSecond)
            + BitConverter.ToUInt32(status[BirthNanosecondsOffset..]);
        return new FileIdentity(BitConverter.ToUInt64(status[InodeOffset..]), bornAt);
    }
}

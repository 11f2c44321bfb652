using System.ComponentModel;
using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Disks;

/// <summary>An ext4 file system on a loop device with a volatile write cache, which can lose power.</summary>
/// <remarks>
/// The device's image is a file in a second, outer ext4. The outer page cache is the device's write cache: a loop
/// device turns a cache flush into an fsync of its image. Without the outer file system, direct writes would survive a
/// power cut even if they were never fsynced.
/// </remarks>
internal sealed partial class LoopDisk : IDisposable
{
    /// <summary>Large enough for the broker's default WAL size and backlog limit. The images are sparse.</summary>
    private const long Bytes = 8L << 30;

    /// <summary>EXT4_IOC_SHUTDOWN.</summary>
    private const uint Shutdown = 0x8004587D;

    /// <summary>EXT4_GOING_FLAGS_NOLOGFLUSH: writes neither data nor the journal.</summary>
    private const uint WithoutFlush = 2;

    /// <summary>O_RDONLY | O_CLOEXEC.</summary>
    private const int ReadOnly = 0x80000;

    private readonly string _folder;
    private readonly Stack<string> _mounted = [];

    private LoopDisk(string folder) => _folder = folder;

    internal string MountPoint => Path.Combine(_folder, "mount");

    private string Image => Path.Combine(OuterMountPoint, "disk.img");

    private string OuterMountPoint => Path.Combine(_folder, "outer");

    private string OuterImage => Path.Combine(_folder, "outer.img");

    /// <summary>Formats and mounts a new disk, whose files are in <paramref name="folder"/>.</summary>
    /// <returns>Null without root, mkfs.ext4 or loop devices; <paramref name="problem"/> gives the reason.</returns>
    internal static LoopDisk? TryCreate(string folder, out string? problem)
    {
        Directory.CreateDirectory(folder);
        var disk = new LoopDisk(folder);
        problem = TryFormat(disk.OuterImage, Bytes + (1L << 30))
            ?? disk.TryMountOuter()
            ?? TryFormat(disk.Image, Bytes)
            ?? disk.TryMountInner();
        if (problem is null)
            return disk;
        disk.Dispose();
        return null;
    }

    /// <summary>Discards the page cache and the device's write cache. All further I/O fails.</summary>
    internal void CutPower()
    {
        // The outer file system stops first, because a shutdown flushes the cache of its device.
        ShutDown(OuterMountPoint);
        ShutDown(MountPoint);
    }

    /// <summary>Mounts the disk again, which replays the ext4 journal. No process may have a file open.</summary>
    internal void RestorePower()
    {
        UnmountAll();
        if ((TryMountOuter() ?? TryMountInner()) is { } problem)
            throw new IOException(problem);
    }

    /// <summary>Makes fsync return without flushing the device's write cache, until the next power cut.</summary>
    internal void IgnoreFlushes()
    {
        new ProcessCommand("mount", "-o", "remount,nobarrier", MountPoint).Run().EnsureSuccess();

        // This postpones the kernel's periodic writeback by 30 s. Writeback of a part could corrupt the file system.
        new ProcessCommand("sync", "--file-system", OuterMountPoint).Run().EnsureSuccess();
    }

    /// <summary>Unmounts the disk and deletes its files.</summary>
    public void Dispose()
    {
        UnmountAll();
        Directory.Delete(_folder, recursive: true);
    }

    private static string? TryFormat(string image, long bytes)
    {
        using (var file = File.Create(image))
            file.SetLength(bytes);
        return new ProcessCommand(
            "mkfs.ext4",
            "-q",
            "-b",
            "4096",
            "-E",
            "lazy_itable_init,lazy_journal_init",
            image
        ).TryRun();
    }

    /// <summary>The machine itself keeps its power, so the outer file system need not flush the real disk.</summary>
    private string? TryMountOuter() => TryMount(OuterImage, OuterMountPoint, "nobarrier");

    private string? TryMountInner() => TryMount(Image, MountPoint, "barrier");

    private string? TryMount(string image, string mountPoint, string option)
    {
        var problem = Mounts.TryMount("ext4", $"loop,noinit_itable,{option}", image, mountPoint);
        if (problem is null)
            _mounted.Push(mountPoint);
        return problem;
    }

    private void UnmountAll()
    {
        while (_mounted.TryPop(out var mountPoint))
            Mounts.Unmount(mountPoint);
    }

    private void ShutDown(string mountPoint)
    {
        // An unmounted folder belongs to the machine's own file system.
        if (!_mounted.Contains(mountPoint))
            throw new InvalidOperationException($"{mountPoint} is not mounted.");
        var descriptor = Open(mountPoint, ReadOnly);
        var error = descriptor < 0 || Control(descriptor, Shutdown, WithoutFlush) != 0 ? new Win32Exception() : null;
        _ = Close(descriptor);
        if (error is not null)
            throw new IOException($"Shutting down {mountPoint} failed: {error.Message}", error);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(int descriptor, nuint request, in uint argument);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}

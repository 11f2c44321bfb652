using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>A real file, reached by pread, pwrite, pwritev and fdatasync; no buffer of ours lies between.</summary>
internal sealed class PosixDiskFile(SafeFileHandle handle, string path) : IDiskFile
{
    public long Length
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(handle);
            }
            catch (Exception e) when (DiskErrors.IsDiskError(e))
            {
                throw DiskErrors.Wrap(e, path);
            }
        }
    }

    public int Read(Span<byte> buffer, long position)
    {
        try
        {
            var total = 0;
            while (total < buffer.Length)
            {
                var read = RandomAccess.Read(handle, buffer[total..], position + total);
                if (read == 0) break;
                total += read;
            }

            return total;
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        try
        {
            // RandomAccess.Write goes on after a short write until all is written or the system reports an error.
            RandomAccess.Write(handle, bytes, position);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        if (pieces.Count == 0) return;
        try
        {
            // Also here .NET goes on after a short write, and splits what is more than IOV_MAX.
            RandomAccess.Write(handle, pieces, position);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void Allocate(long length)
    {
        // NTFS allocates the blocks of an extended file.
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess) SetLength(length);
        else if (PosixCalls.FAllocate(handle, 0, length) is not 0 and var error) throw DiskErrors.FromError(error, path, "posix_fallocate");
    }

    public void SyncData()
    {
        if (OperatingSystem.IsLinux())
        {
            if (PosixCalls.FDataSync(handle) != 0) throw SyncFailed(path, DiskErrors.FromLastError(path, "fdatasync"));
            return;
        }

        SyncByDotNet(handle, path);
    }

    public void Dispose() => handle.Dispose();

    /// <summary>
    /// Syncs a file or a folder where there is no fdatasync: by F_FULLFSYNC on macOS, whose fsync leaves the bytes in the drive's cache, and by
    /// FlushFileBuffers on Windows.
    /// </summary>
    internal static void SyncByDotNet(SafeFileHandle handle, string path)
    {
        try
        {
            RandomAccess.FlushToDisk(handle);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw SyncFailed(path, DiskErrors.Wrap(e, path));
        }
    }

    /// <summary>
    /// After a failed sync it is unknown what the disk holds, so no such error may be retried, whatever its code. With delayed allocation a full disk
    /// is reported here, and those bytes are as lost as after EIO.
    /// </summary>
    private static DiskException SyncFailed(string path, DiskException cause) =>
        new(DiskFailure.Io, path, $"sync failed, unsynced data may be lost: {cause.Message}", cause);
}

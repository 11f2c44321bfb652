using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>A real file, accessed with pread, pwrite, pwritev and fdatasync, without user-space buffering.</summary>
internal sealed class PosixDiskFile(
    SafeFileHandle handle,
    string path,
    bool allowsDirectIo,
    Action<long>? onDirectWrite = null
) : IDiskFile
{
    private volatile DirectWriter? _direct;
    private int _readers;

    /// <summary>True if the handle was switched to <c>O_DIRECT</c> for reading.</summary>
    public bool ReadsDirect { get; init; }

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
        Interlocked.Increment(ref _readers);
        try
        {
            if (ReadsDirect && DirectReader.TryRead(handle, buffer, position) is { } count)
                return count;
            _direct?.PrepareRead();
            var total = 0;
            while (total < buffer.Length)
            {
                var read = RandomAccess.Read(handle, buffer[total..], position + total);
                if (read == 0)
                    break;
                total += read;
            }

            return total;
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
        finally
        {
            Interlocked.Decrement(ref _readers);
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        try
        {
            _direct?.PrepareChange(position);

            // RandomAccess.Write retries short writes until all bytes are written or an error occurs.
            RandomAccess.Write(handle, bytes, position);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        if (pieces.Count == 0)
            return;
        try
        {
            _direct?.PrepareChange(position);

            // This overload also retries short writes, and splits lists longer than IOV_MAX.
            RandomAccess.Write(handle, pieces, position);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        try
        {
            if (
                allowsDirectIo
                && (_direct ??= new DirectWriter(handle, IsBeingRead, onDirectWrite)).TryWrite(pieces, position)
            )
                return;
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }

        Write(pieces, position);
    }

    public void SetLength(long length)
    {
        try
        {
            _direct?.PrepareChange(position: null);
            RandomAccess.SetLength(handle, length);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            throw DiskErrors.Wrap(e, path);
        }
    }

    public void Allocate(long length)
    {
        _direct?.PrepareChange(position: null);

        // NTFS allocates the blocks of an extended file.
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            SetLength(length);
        else if (PosixCalls.FAllocate(handle, 0, length) is not 0 and var error)
            throw DiskErrors.FromError(error, path, "posix_fallocate");
    }

    public void DropCachedPages(long position, long length)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            _ = PosixCalls.FAdvise(handle, position, length, PosixCalls.AdviceDontNeed);
    }

    public void SyncData()
    {
        try
        {
            FileSync.SyncData(handle, path);
        }
        catch (DiskException e)
        {
            // No fsync error is retriable, because the disk's contents are unknown afterwards. With delayed
            // allocation, even ENOSPC can surface here, and it loses data just as EIO does.
            throw new DiskException(DiskFailure.Io, path, $"fsync failed, unsynced data may be lost: {e.Message}", e);
        }
    }

    public void Dispose() => handle.Dispose();

    /// <summary>
    /// The full fence ensures that a reader is either counted here or sees the new <see cref="DirectWriter"/>.
    /// </summary>
    private bool IsBeingRead() => Interlocked.Add(ref _readers, 0) > 0;
}

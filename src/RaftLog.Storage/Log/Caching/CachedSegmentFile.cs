using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Caching;

/// <summary>A segment file whose descriptor the <see cref="SegmentHandleCache"/> may close between two calls.</summary>
/// <remarks>
/// The kernel can forget a writeback error once no descriptor is open. So a dirty file is synced before it is closed,
/// and a failure of that fsync is thrown by every later <see cref="SyncData"/>.
/// </remarks>
internal sealed class CachedSegmentFile(SegmentHandleCache cache, IDisk disk, string path, bool isWritable) : IDiskFile
{
    // This lock is held while the file descriptor is opened or closed, but not during reads and writes.
    private readonly IoLock _gate = new();
    private volatile IDiskFile? _file;
    private DiskException? _syncFailure;
    private int _users;
    private bool _isDisposed;

    // A writable file starts dirty: a killed process may have left unsynced pages.
    private long _writes = isWritable ? 1 : 0;
    private long _syncedWrites;

    public string Path => path;

    /// <summary>The node in the cache's list of open files, guarded by the cache's lock.</summary>
    public LinkedListNode<CachedSegmentFile> Node => field ??= new(this);

    /// <summary>Set by each call, and cleared when the cache spares the file. A lost update is harmless.</summary>
    public bool WasUsed { get; set; }

    public bool IsInUse => Volatile.Read(ref _users) > 0;

    public bool IsDirty => Volatile.Read(ref _writes) != Volatile.Read(ref _syncedWrites);

    /// <summary>True when the next call has to reopen the file, and may wait for an fsync.</summary>
    public bool IsEvicted => _file is null;

    public long Length
    {
        get
        {
            using var lease = Acquire();
            return lease.File.Length;
        }
    }

    public void Open(DiskOpenMode mode)
    {
        using (_gate.EnterScope())
        {
            if (cache.Register(this))
                _users++;
            try
            {
                _file = disk.Open(path, mode);
            }
            catch
            {
                Dispose();
                throw;
            }

            cache.MarkOpen(this);
        }

        using var lease = Acquire();
        cache.EvictExcess();
    }

    public int Read(Span<byte> buffer, long position)
    {
        using var lease = Acquire();
        return lease.File.Read(buffer, position);
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        using var lease = Acquire(writes: true);
        lease.File.Write(bytes, position);
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        using var lease = Acquire(writes: true);
        lease.File.Write(pieces, position);
    }

    public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        using var lease = Acquire(writes: true);
        lease.File.WriteDirect(pieces, position);
    }

    public void SetLength(long length)
    {
        using var lease = Acquire(writes: true);
        lease.File.SetLength(length);
    }

    public void Allocate(long length)
    {
        using var lease = Acquire(writes: true);
        lease.File.Allocate(length);
    }

    public void DropCachedPages(long position, long length)
    {
        using (_gate.EnterScope())
            _file?.DropCachedPages(position, length);
    }

    public void SyncData()
    {
        IDiskFile file;
        using (_gate.EnterScope())
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_syncFailure is { } failure)
                throw new DiskException(
                    DiskFailure.Io,
                    path,
                    $"fsync before closing the file failed: {failure.Message}",
                    failure
                );

            // Eviction has already synced the file. Reopening could fail with EMFILE, which the caller would mistake
            // for a failed fsync.
            if (_file is null && isWritable)
                return;
            file = AddUser();
        }

        using var lease = new Lease(this, file, writes: false);
        var writes = Volatile.Read(ref _writes);
        file.SyncData();
        Volatile.Write(ref _syncedWrites, writes);
    }

    /// <summary>Keeps the file open until it is disposed.</summary>
    public void Pin()
    {
        using (_gate.EnterScope())
        {
            if (!_isDisposed)
                AddUser();
        }
    }

    /// <summary>Closes the descriptor unless a call has begun to use it.</summary>
    public bool TryEvict()
    {
        using (_gate.EnterScope())
        {
            if (_file is not { } file)
                return false;
            if (IsInUse)
            {
                cache.MarkOpen(this);
                return false;
            }

            _file = null;
            try
            {
                if (IsDirty)
                    FailedSync.Sync(disk, path, file);
            }
            catch (DiskException failure)
            {
                _syncFailure = failure;
            }

            _syncedWrites = _writes;
            file.Dispose();
            cache.MarkClosed(this);
            return true;
        }
    }

    public void Dispose()
    {
        using (_gate.EnterScope())
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _file?.Dispose();
            _file = null;
            cache.MarkClosed(this);
            cache.Unregister(this);
        }
    }

    private Lease Acquire(bool writes = false)
    {
        IDiskFile file;
        bool wasEvicted;
        try
        {
            using (_gate.EnterScope())
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                wasEvicted = IsEvicted;
                file = AddUser();
            }
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Resources)
        {
            cache.Shrink();
            throw;
        }

        if (wasEvicted)
            cache.EvictExcess();
        return new Lease(this, file, writes);
    }

    private IDiskFile AddUser()
    {
        var wasEvicted = IsEvicted;
        var file = _file ??= disk.Open(path, isWritable ? DiskOpenMode.ReadWrite : DiskOpenMode.Read);
        Interlocked.Increment(ref _users);
        WasUsed = true;
        if (wasEvicted)
            cache.MarkOpen(this);
        return file;
    }

    private readonly struct Lease(CachedSegmentFile owner, IDiskFile file, bool writes) : IDisposable
    {
        public IDiskFile File => file;

        public void Dispose()
        {
            // A write is counted only when it ends, so that a concurrent fsync is not assumed to have covered the
            // write.
            if (writes)
                Interlocked.Increment(ref owner._writes);
            Interlocked.Decrement(ref owner._users);
        }
    }
}

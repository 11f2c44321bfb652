using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// A preallocated file that only reserves disk space. On a full disk, the file shrinks to make room for the writes that
/// log trimming, retention and topic deletion depend on. Thread-safe.
/// </summary>
/// <remarks>
/// The file releases only enough space for one write at a time, because records or another process would use up any
/// space that was released in advance.
/// </remarks>
public sealed class DiskReserve
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "disk.reserve";

    /// <summary>
    /// Extra space released with each write, for partial blocks, a new segment's files and directory entries.
    /// </summary>
    private const int OverheadBytes = 32 << 10;

    private readonly IoLock _gate = new();
    private readonly IDisk _disk;
    private long _bytes;
    private long _largestBytes;
    private bool _isAllocated;
    private volatile bool _isInUse;

    /// <summary>Takes over the reserve of an earlier run, if there is one.</summary>
    internal DiskReserve(IDisk disk)
    {
        _disk = disk;
        if (disk.FileExists(Path))
            TryChange(static _ => { });
    }

    /// <summary>The size that <see cref="Refill"/> aims at; 0 leaves the file as it is.</summary>
    public long TargetBytes { get; set; }

    /// <summary>The current size. Does not block.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// True from the time that space is released until the reserve is refilled. Produce requests are rejected
    /// meanwhile. Does not block.
    /// </summary>
    public bool IsInUse => _isInUse && Bytes < TargetBytes;

    /// <summary>True if the reserve can cover a write of this size. Does not block.</summary>
    public bool CanRelease(long bytes, ReservePriority priority) =>
        priority == ReservePriority.Essential ? Bytes > 0 : bytes <= AvailableTo(priority);

    /// <summary>Returns the largest write that the reserve covers; may be negative. Does not block.</summary>
    public long AvailableTo(ReservePriority priority)
    {
        var largest = Volatile.Read(ref _largestBytes);
        var kept = priority switch
        {
            ReservePriority.Records => Math.Max(TargetBytes, largest) / 2,
            ReservePriority.Coordinator => largest / 4,
            ReservePriority.Command => largest / 8,
            _ => 0,
        };
        return Bytes - OverheadBytes - kept;
    }

    /// <summary>Frees space for a write that has failed with <see cref="DiskFailure.Full"/>. Blocks.</summary>
    /// <returns>True when the caller should retry the write.</returns>
    public bool TryRelease(long bytes = 0, ReservePriority priority = ReservePriority.Essential)
    {
        using (_gate.EnterScope())
        {
            if (!CanRelease(bytes, priority))
                return false;
            _isInUse = true;
            return TryChange(file => file.SetLength(Math.Max(0, _bytes - bytes - OverheadBytes)));
        }
    }

    /// <summary>
    /// Runs an idempotent write. While it fails because the disk is full, releases reserved space and retries. Blocks.
    /// </summary>
    public void RunWithReserve(Action write, long bytes = 0, ReservePriority priority = ReservePriority.Essential)
    {
        ArgumentNullException.ThrowIfNull(write);
        for (var hasReleased = false; ; hasReleased = true)
        {
            try
            {
                write();
                if (hasReleased)
                    Reclaim();
                return;
            }
            catch (DiskException e) when (e.Failure == DiskFailure.Full)
            {
                if (!TryRelease(bytes, priority))
                    throw;
            }
        }
    }

    /// <summary>
    /// Grows the file towards <see cref="TargetBytes"/>, by at most <paramref name="spareBytes"/>. Blocks.
    /// </summary>
    /// <returns>The number of bytes that it has grown.</returns>
    public long Refill(long spareBytes)
    {
        using (_gate.EnterScope())
        {
            if (TargetBytes == 0 || spareBytes <= 0)
                return 0;
            if (_bytes > 0 && WasDeleted())
                Volatile.Write(ref _bytes, 0);

            // The file of an earlier run is allocated again, because a restored copy may be sparse.
            if (_bytes == TargetBytes && _isAllocated)
                return 0;
            var before = _bytes;
            var length = before + Math.Min(TargetBytes - before, spareBytes);
            _isAllocated = TryChange(file =>
            {
                if (length < before)
                    file.SetLength(length);
                file.Allocate(length);
            });
            if (length < before)
                Volatile.Write(ref _largestBytes, _bytes);
            _isInUse &= _bytes < TargetBytes;
            return _bytes - before;
        }
    }

    /// <summary>
    /// Takes back the space that a write has left over, or that compaction has freed, before another program does.
    /// Blocks, and never throws.
    /// </summary>
    internal void Reclaim(long bytesMax = 2 * OverheadBytes)
    {
        try
        {
            // The file system may need a block to record the allocation.
            if (IsInUse && Math.Min(bytesMax, _disk.GetSpace().Free) is var spare && Refill(spare) == 0)
                Refill(spare - IDiskFile.BlockBytes);
        }
        catch (DiskException)
        {
            // The periodic check refills the reserve.
        }
    }

    private bool WasDeleted()
    {
        try
        {
            return !_disk.FileExists(Path);
        }
        catch (DiskException)
        {
            return false;
        }
    }

    /// <summary>Never throws: the broker works without a reserve, and its other writes report a failing disk.</summary>
    private bool TryChange(Action<IDiskFile> change)
    {
        try
        {
            using var file = _disk.Open(Path, DiskOpenMode.OpenOrCreate);
            change(file);
            Volatile.Write(ref _bytes, file.Length);
            Volatile.Write(ref _largestBytes, Math.Max(_largestBytes, _bytes));
            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }
}

using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The log's folder and its open files: the active segment and the most recently read sealed segment. A log therefore
/// holds at most two descriptors, apart from reads and swaps in progress. Thread-safe; no lock is held across I/O.
/// </summary>
internal sealed class SegmentFiles(IDisk disk, string directory, LogFolderCreator? folders = null) : IDisposable
{
    private readonly LogFolderCreator _folders = folders ?? new LogFolderCreator(disk);
    private readonly Lock _gate = new();
    private SharedFile? _active;
    private SharedFile? _recent;
    private SharedFile? _swapping;

    public IDisk Disk => disk;

    public string Directory => directory;

    public WriteAheadLog? Wal { private get; init; }

    /// <summary>The rewritten segment that is in use but does not have its final name yet; null if none.</summary>
    public Segment? Swapping
    {
        get
        {
            lock (_gate)
                return _swapping?.Segment;
        }
    }

    public bool IsSwapping => Swapping is not null;

    public string PathOf(LogIndex firstIndex, string suffix) => $"{directory}/{SegmentNames.Of(firstIndex, suffix)}";

    public string LogPath(Segment segment) => PathOf(segment.FirstIndex, SegmentNames.LogSuffix);

    /// <inheritdoc cref="WriteAheadLog.Revoke"/>
    public void RevokeWalRecords(WalSegment? except = null) => Wal?.Revoke(directory, except);

    /// <summary>Makes the log's folder, durably. Precedes the first write of a new log.</summary>
    public void CreateDirectory()
    {
        Wal?.SupersedeOrphanedRecords(directory);
        _folders.Create(directory);
    }

    /// <summary>Returns a reference to a segment's file, for reading. The caller disposes the reference.</summary>
    public SharedFile Acquire(Segment segment)
    {
        lock (_gate)
        {
            if (_active?.Segment == segment)
                return _active.Share();

            // An evicted file is opened anew, so that a failure to open it is thrown here and not by a later read.
            if (_recent?.Segment == segment && _recent.File is not CachedSegmentFile { IsEvicted: true })
                return _recent.Share();
            if (_swapping?.Segment == segment)
                return _swapping.Share();
        }

        var opened = new SharedFile(segment, disk.Open(LogPath(segment), DiskOpenMode.Read));
        SharedFile? replaced;
        lock (_gate)
        {
            replaced = _recent;
            _recent = opened.Share();
        }

        replaced?.Dispose();
        return opened;
    }

    /// <summary>Takes ownership of the active segment's file; null clears it.</summary>
    public void SetActive(SharedFile? file)
    {
        SharedFile? replaced;
        lock (_gate)
            (replaced, _active) = (_active, file);
        replaced?.Dispose();
    }

    /// <summary>
    /// Takes ownership of a rewritten segment's file, which readers cannot yet open by name. Pass null after the
    /// rename.
    /// </summary>
    public void SetSwapping(SharedFile? file)
    {
        SharedFile? replaced;
        lock (_gate)
            (replaced, _swapping) = (_swapping, file);
        replaced?.Dispose();
    }

    /// <summary>Closes the cached file of a deleted segment, so that its disk space is freed.</summary>
    public void Forget(Segment segment)
    {
        SharedFile? forgotten = null;
        lock (_gate)
        {
            if (_recent?.Segment == segment)
                (forgotten, _recent) = (_recent, null);
        }

        forgotten?.Dispose();
    }

    public bool TryWriteIndex(Segment segment, EncodedIndex index, bool durably)
    {
        try
        {
            WriteIndex(segment, index, durably);
            return true;
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return false;
        }
    }

    /// <summary>Writes a segment's offset index and time index, which always change together.</summary>
    public void WriteIndex(Segment segment, EncodedIndex index, bool durably)
    {
        segment.HasIndexFile = true;
        WholeFile.Replace(disk, PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix), index.Time, durably);
        WholeFile.Replace(disk, PathOf(segment.FirstIndex, SegmentNames.IndexSuffix), index.Offset, durably);
        if (durably)
            disk.SyncDirectory(directory);
    }

    /// <summary>
    /// Durably deletes the index files before a truncation, because they claim that the covered bytes were synced.
    /// </summary>
    public void DeleteIndexDurably(Segment segment)
    {
        if (!segment.HasIndexFile)
            return;
        DeleteIndexFiles(segment);
        disk.SyncDirectory(directory);
        segment.HasIndexFile = false;
    }

    public void DeleteIndexFiles(Segment segment)
    {
        disk.DeleteFile(PathOf(segment.FirstIndex, SegmentNames.IndexSuffix));
        disk.DeleteFile(PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix));
    }

    public void Dispose()
    {
        SetActive(null);
        SetSwapping(null);
        SharedFile? replaced;
        lock (_gate)
            (replaced, _recent) = (_recent, null);
        replaced?.Dispose();
    }
}

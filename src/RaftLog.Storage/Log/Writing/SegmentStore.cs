using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Writing;

/// <summary>
/// Performs the flusher's changes to the log's files. The steps of each change are ordered so that a crash leaves the
/// old log, the new log, or an intermediate state that recovery recognises (docs/internals/log-format.md, Order of
/// changes). Owned by the writer; state for readers is published under the log's lock.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "SegmentFiles owns the active file; this only writes to it.")]
internal sealed partial class SegmentStore(
    LogState state,
    SegmentFiles files,
    RaftGroupId group,
    LiveOptions options,
    LogServices services,
    Segment initial
)
{
    /// <summary>The largest preallocation step. Small files grow in smaller steps, of at least one page.</summary>
    private const int GrowthBytesMax = EntryEncoder.PaddingBytesMax;
    private const int GrowthBytesMin = 4 << 10;

    private readonly List<Segment> _created = [];
    private readonly PayloadPool _pool = services.Pool;
    private SegmentContent? _content;
    private SharedFile? _file;

    /// <summary>The new segment of an unfinished roll.</summary>
    private Segment? _unfinished;

    /// <summary>
    /// The rewritten segment of an unfinished swap. Readers already use it, but the old files may still exist.
    /// </summary>
    private (Segment Segment, SegmentContent Content)? _swapped;

    /// <summary>The last index written to the file system. It changes only under the log's lock.</summary>
    public LogIndex WrittenIndex { get; private set; }

    /// <summary>The last index a sync has covered.</summary>
    public LogIndex SyncedIndex { get; private set; }

    public bool HasActive => _file is not null;

    /// <summary>True if an append needs no more than a write to an open file.</summary>
    public bool IsReadyToAppend =>
        HasActive && _file?.File is not CachedSegmentFile { IsEvicted: true } && _swapped is null;

    /// <summary>The active segment as the WAL knows it; null if it has no records there.</summary>
    public WalSegment? WalSegment { get; set; }

    /// <summary>True if some entries are durable only in the WAL.</summary>
    public bool DependsOnWal => WalSegment is { IsSynced: false };

    private IDisk Disk => files.Disk;

    private Segment Active => _created[^1];

    // _content is not null: it is set with the first segment, and is read only once a segment exists.
    private SegmentContent Content => _content!;

    // _file is not null: it is set with the first segment, and is read only once a segment exists.
    private SharedFile File => _file!;

    public void Restore(List<Segment> segments, SegmentContent content, SharedFile active)
    {
        _created.AddRange(segments);
        (_content, _file) = (content, active);
        WrittenIndex = SyncedIndex = content.LastIndex;
        RecordSynced();
    }

    /// <summary>Makes the folder and the first segment of a log that has never been written.</summary>
    public void CreateFirstSegment()
    {
        if (_created.Count > 0)
            return;
        files.CreateDirectory();
        var first = initial;
        Create(
            first,
            new SegmentHeader
            {
                Group = group,
                FirstIndex = first.FirstIndex,
                BaseOffset = first.BaseOffset,
                PreviousTerm = first.PreviousTerm,
                PreviousChain = 0,
                CreatedTimeMs = first.CreatedTimeMs,
            }
        );
        WrittenIndex = SyncedIndex = first.FirstIndex - 1;
    }

    /// <summary>Writes the next entries of <paramref name="append"/> and publishes them to readers.</summary>
    public void Write(AppendOperation append, EntryEncoder encoder, WalFrame? frame = null)
    {
        var content = Content;
        var count = encoder.Encode(append.Entries, 0, SyncedIndex, content.Chain, Active.ChainSeed);
        Invariant.Check(count > 0 && append.Entries[0].Index == content.LastIndex + 1);
        if (!TryWriteWithPadding(encoder, content.Bytes, isInWal: frame is not null))
            WriteEntries(encoder, content.Bytes);
        if (WalSegment is { } logged)
            frame?.AddWrite(logged, content.Bytes, encoder);

        lock (state.Gate)
        {
            foreach (ref readonly var row in encoder.Rows)
                content.Observe(row.Header, row.MaxTimestampMs, options.Current.IndexIntervalBytes);
            Active.WrittenBytes = content.Bytes;
            state.Queue.Written(append, count);
            state.DiskEnd = LogIndex.Min(content.LastIndex + 1, state.Queue.TruncationFloor);
            WrittenIndex = content.LastIndex;
            if (!state.KeepsWritesCached)
                services.TailBudget.Release(state.Tail.EvictBelow(state.DiskEnd));
        }
    }

    /// <summary>
    /// Removes the leftovers of a failed write or roll. A failed roll must be cleaned up because a truncation may
    /// cancel the roll, and appends then continue in the previous segment.
    /// </summary>
    public void TruncatePartialWrite()
    {
        if (_unfinished is { } segment)
        {
            Disk.DeleteFile(files.LogPath(segment));
            Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix));
            Disk.SyncDirectory(files.Directory);
            _unfinished = null;
        }

        if (_file is null || _file.File.Length <= Content.Bytes)
            return;
        TruncatePadding();

        // Sync now: the next segment's header may record this length, and no other fsync is guaranteed before then.
        SyncFile(_file.File, files.LogPath(Active));
    }

    /// <summary>
    /// Truncates the preallocated space after the last entry. The new length is not durable until the next fsync.
    /// </summary>
    public void TruncatePadding()
    {
        File.File.SetLength(Content.Bytes);
        Active.FileBytes = Content.Bytes;
    }

    /// <summary>Makes everything written durable.</summary>
    /// <exception cref="StorageFailedException">The fsync failed, which is always permanent.</exception>
    public void Sync()
    {
        SyncFile(File.File, files.LogPath(Active));
        WalSegment?.IsSynced = true;
        SyncedIndex = WrittenIndex;
        RecordSynced();
    }

    public WalSegment DescribeActive(Func<bool> sync) => new(files.LogPath(Active), Active.ChainSeed, sync);

    public void RecordDurableInWal() => RecordSynced();

    /// <summary>See <see cref="WriteAheadLog.Revoke"/>. The caller has fsynced the segment.</summary>
    public void RevokeWalRecords()
    {
        files.RevokeWalRecords();
        WalSegment = null;
    }

    /// <summary>Lets the page cache drop the last <paramref name="bytes"/> bytes, which are synced.</summary>
    public void ReleasePages(long bytes) => state.PageCache.Synced(File, Content.Bytes, bytes);

    /// <summary>Captures the state that a background fsync starting now will cover.</summary>
    public SyncPoint TakeSyncPoint(long unsyncedBytes, bool writesIndex) =>
        new(File, Active, CurrentCheckpoint(), unsyncedBytes, writesIndex ? EncodedIndex.Of(Active, Content) : null);

    /// <summary>Runs a background fsync. Only appends may change the files meanwhile.</summary>
    /// <exception cref="StorageFailedException">The fsync failed, which is always permanent.</exception>
    public void Sync(SyncPoint point)
    {
        SyncFile(point.File.File, files.LogPath(point.Segment));
        state.PageCache.Synced(point.File, point.Checkpoint.Position, point.Bytes);
        if (point.Index is { } index)
            files.TryWriteIndex(point.Segment, index, durably: true);
    }

    /// <summary>Publishes how far the log is durable, for the node's checkpoint.</summary>
    public void RecordSynced(LogCheckpoint checkpoint)
    {
        SyncedIndex = checkpoint.SyncedIndex;
        lock (state.Gate)
            state.Synced = checkpoint;
    }

    /// <summary>
    /// Seals the active segment and starts the next. The caller has truncated the preallocated space and synced the
    /// segment.
    /// </summary>
    /// <remarks>
    /// One directory fsync covers both the snapshot and the new segment. Recovery treats an empty last segment without
    /// a snapshot as an unfinished roll and deletes it, which is harmless even if the roll had finished.
    /// </remarks>
    public void Roll(RollOperation roll)
    {
        var sealing = Active;
        files.TryWriteIndex(sealing, EncodedIndex.Of(sealing, Content), durably: sealing.HasLostHeader);
        _unfinished = roll.Next;
        if (roll.Snapshot is { } snapshot)
            WholeFile.Replace(
                Disk,
                files.PathOf(roll.Next.FirstIndex, SegmentNames.SnapshotSuffix),
                snapshot.Encode(group),
                sync: true
            );
        var content = Content;
        Create(
            roll.Next,
            new SegmentHeader
            {
                Group = group,
                FirstIndex = roll.Next.FirstIndex,
                BaseOffset = roll.Next.BaseOffset,
                PreviousTerm = roll.Next.PreviousTerm,
                PreviousChain = content.Chain,
                CreatedTimeMs = roll.Next.CreatedTimeMs,
                PreviousBytes = content.Bytes,
                PreviousMaxTimestampMs = content.MaxTimestampMs,
                PreviousLastAppendMs = content.LastAppendTimeMs,
                PreviousLastUntimedMs = content.LastUntimedMs,
                IsWithoutSnapshot = roll.Snapshot is null,
            }
        );
        _unfinished = null;

        // The sealed segment's WAL records repeat its bytes. They are revoked only if the file changes before a
        // checkpoint.
        WalSegment = null;
        lock (state.Gate)
        {
            sealing.Index = null;
            sealing.CopyTimestamps(content);
            sealing.LogicalBytes = content.Bytes;
        }

        RecordSynced();
    }

    /// <summary>
    /// Switches readers to a sealed draft. This precedes any deletion, so a reader that finds a file missing also sees
    /// that the log changed. Call <see cref="FinishSwap"/> next.
    /// </summary>
    /// <returns>False if the source segments are no longer in the log.</returns>
    public bool TryBeginSwap(ISegmentReplacement merge)
    {
        var (segment, sources) = (merge.Draft.Segment, merge.Sources);
        Invariant.Check(_swapped is null);
        lock (state.Gate)
        {
            var at = state.PositionOf(merge);
            if (at < 0)
                return false;
            files.SetSwapping(merge.Draft.DetachFile());
            state.Segments = [.. state.Segments.AsSpan(0, at), segment, .. state.Segments.AsSpan(at + sources.Count)];
            if (state.TrimTarget == sources[0])
                state.TrimTarget = segment;
            state.Rewrites++;
        }

        var position = _created.IndexOf(sources[0]);
        _created.RemoveRange(position, sources.Count);
        _created.Insert(position, segment);
        foreach (var source in sources)
            files.Forget(source);
        _swapped = (segment, merge.Draft.Content);
        return true;
    }

    /// <summary>
    /// Completes a pending swap on disk, if there is one. Must precede any other create, rename or delete in the
    /// folder.
    /// </summary>
    public void FinishSwap()
    {
        if (_swapped is not var (segment, content))
            return;
        files.RevokeWalRecords(except: WalSegment);
        SegmentSwap.Execute(files, segment.FirstIndex, content.LastIndex + 1);
        _swapped = null;
        files.SetSwapping(null);
        if (!files.TryWriteIndex(segment, EncodedIndex.Of(segment, content), durably: false))
            return;
        lock (state.Gate)
            segment.Index = null;
    }

    /// <summary>
    /// Deletes trimmed segments, oldest first. Each deletion is durable before the next begins, so the segments that
    /// remain after a crash are always contiguous. The snapshot at the new log start has been durable since its segment
    /// was created. If the oldest remaining segments have no snapshot, recovery deletes them too.
    /// </summary>
    /// <param name="segmentsMax">
    /// The maximum number of segments to delete. Deleting a large file is slow and delays this log's writes.
    /// </param>
    /// <returns>The number of segments deleted.</returns>
    public int Trim(int segmentsMax = int.MaxValue)
    {
        FinishSwap();
        Segment? target;
        lock (state.Gate)
            target = state.TrimTarget;

        // Compare the segment object, not its first index: an older segment with the same index may still await
        // truncation.
        if (target is null || !_created.Contains(target))
            return 0;
        var deleted = 0;
        while (_created[0] != target)
        {
            if (deleted == segmentsMax)
                return deleted;
            var oldest = _created[0].FirstIndex;
            files.RevokeWalRecords(except: WalSegment);
            files.Forget(_created[0]);
            Disk.DeleteFile(files.PathOf(oldest, SegmentNames.LogSuffix));
            Disk.SyncDirectory(files.Directory);
            _created.RemoveAt(0);
            Disk.DeleteFile(files.PathOf(oldest, SegmentNames.IndexSuffix));
            Disk.DeleteFile(files.PathOf(oldest, SegmentNames.TimeIndexSuffix));
            Disk.DeleteFile(files.PathOf(oldest, SegmentNames.SnapshotSuffix));
            deleted++;
        }

        lock (state.Gate)
        {
            if (state.TrimTarget == target)
                state.TrimTarget = null;
        }

        return deleted;
    }

    /// <summary>
    /// Writes the active segment's index, so that recovery scans only later entries. All written data must be synced.
    /// On a full disk this does nothing, and the next recovery scans more.
    /// </summary>
    public void WriteActiveIndex()
    {
        Invariant.Check(SyncedIndex == WrittenIndex);
        files.TryWriteIndex(Active, EncodedIndex.Of(Active, Content), durably: true);
    }

    /// <summary>Writes the indexes that readers have rebuilt.</summary>
    public void WriteRebuiltIndexes()
    {
        List<(Segment Segment, SegmentContent Content)> rebuilt;
        lock (state.Gate)
        {
            if (state.Rebuilt.Count == 0)
                return;
            rebuilt = [.. state.Rebuilt];
            state.Rebuilt.Clear();
        }

        foreach (var (segment, content) in rebuilt)
        {
            if (
                !_created.Contains(segment)
                || segment == Active
                || !files.TryWriteIndex(segment, EncodedIndex.Of(segment, content), durably: true)
            )
                continue;
            lock (state.Gate)
                segment.Index = null;
        }
    }

    /// <summary>
    /// Writes entries that extend the file, and preallocates space after them by writing zeros. Later writes overwrite
    /// the zeros, so their fsyncs need not record a new length or new blocks. The page cache also holds the file in
    /// fewer, larger units, which halves the cost of reading it.
    /// </summary>
    /// <returns>
    /// False if the file is already long enough or the disk is full. The caller then writes the entries without
    /// padding.
    /// </returns>
    private bool TryWriteWithPadding(EntryEncoder encoder, long position, bool isInWal)
    {
        var end = position + encoder.Bytes;
        if (end <= Active.FileBytes)
            return false;

        // A direct write only completes its last block: it takes long enough to pay for a new length.
        var isDirect = BypassesPageCache(encoder.Bytes);
        var growth = isDirect
            ? IDiskFile.BlockBytes
            : (long)Math.Clamp(BitOperations.RoundUpToPowerOf2((ulong)end) / 2, GrowthBytesMin, GrowthBytesMax);

        // Evenly loaded partitions would all grow in the same WAL frames, and stall them. So each has its own phase.
        var phase = isInWal ? (long)Active.ChainSeed * GrowthBytesMin % growth : 0;
        Active.FileBytes = ((end + phase + growth - 1) / growth * growth) - phase;
        encoder.AddPadding((int)(Active.FileBytes - end));
        try
        {
            if (isDirect)
                File.File.WriteDirect(encoder.Pieces, position);
            else
                WriteEntries(encoder, position);
            return true;
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            encoder.RemovePadding();
            return false;
        }
    }

    /// <summary>True if a write of this size is fsynced at once, and would then be evicted (ADR 0038).</summary>
    private bool BypassesPageCache(long bytes) =>
        state.PageCache.Evicts(bytes) && options.Current.SyncMode == SyncMode.Durable;

    private void WriteEntries(EntryEncoder encoder, long position)
    {
        if (encoder.Pieces is [var only])
            File.File.Write(only.Span, position);
        else
            File.File.Write(encoder.Pieces, position);
    }

    private void SyncFile(IDiskFile file, string path)
    {
        try
        {
            file.SyncData();
        }
        catch (DiskException exception)
        {
            FailedSync.Mark(Disk, path);
            throw new StorageFailedException(path, "fsync failed, so earlier writes may be lost", exception);
        }
    }

    private void RecordSynced() => RecordSynced(CurrentCheckpoint());

    private LogCheckpoint CurrentCheckpoint()
    {
        var content = Content;
        return new LogCheckpoint(
            content.LastIndex,
            Active.FirstIndex,
            content.Bytes,
            content.Chain,
            content.EndOffset,
            content.LastTerm
        );
    }

    private void Create(Segment segment, SegmentHeader header)
    {
        var path = files.LogPath(segment);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Length];
        header.Write(bytes);
        using (var file = Disk.Open(path, DiskOpenMode.OpenOrCreate))
        {
            // An earlier attempt that hit a full disk may have left a partial file.
            file.SetLength(0);
            file.Write(bytes, 0);
            SyncFile(file, path);
        }

        Disk.SyncDirectory(files.Directory);
        Open(segment, header.ChainSeed);
    }

    private void Open(Segment segment, uint chainSeed)
    {
        var file = new SharedFile(segment, Disk.Open(files.LogPath(segment), DiskOpenMode.ReadWrite));
        lock (state.Gate)
        {
            segment.ChainSeed = chainSeed;
            segment.WrittenBytes = SegmentHeader.Length;
            _content = new SegmentContent(segment);
            segment.Index = _content.Index;
        }

        _file = file;
        _created.Add(segment);
        files.SetActive(file);
    }
}

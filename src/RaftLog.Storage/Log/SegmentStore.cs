using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The log's files as the flusher changes them. Each change is ordered so that a crash at any point leaves either the old or the new
/// log, or one recovery can tell from both (docs/internals/log-format.md, Order of changes). The writer's own; what readers see is
/// published under the gate.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "SegmentFiles owns the active file; this only writes to it.")]
internal sealed class SegmentStore(
    LogState state, SegmentFiles files, RaftGroupId group, LiveOptions options, LogServices services, Segment initial)
{
    /// <summary>A file grows by at least a page, and once it is large enough by multiples of this.</summary>
    private const int GrowthBytesMax = EntryEncoder.RoomBytesMax;
    private const int GrowthBytesMin = 4 << 10;

    private readonly List<Segment> _created = [];
    private readonly PayloadPool _pool = services.Pool;
    private SegmentContent? _content;
    private SharedFile? _file;

    /// <summary>What began behind the active segment before it was deleted.</summary>
    private SparseRow _behindActive;

    /// <summary>The segment whose creation a roll has begun.</summary>
    private Segment? _unfinished;

    /// <summary>The rewritten segment that readers have turned to, while the folder may still hold the old ones.</summary>
    private (Segment Segment, SegmentContent Content)? _swapped;

    /// <summary>The last index handed to the file system; changes under the gate.</summary>
    public LogIndex WrittenIndex { get; private set; }

    /// <summary>The last index a sync has covered.</summary>
    public LogIndex SyncedIndex { get; private set; }

    public bool HasActive => _file is not null;

    /// <summary>True when the next write has to reopen the active segment, which a pump must not wait for.</summary>
    public bool IsActiveEvicted => _file?.File is CachedSegmentFile { IsEvicted: true };

    /// <summary>Appends and their syncs go through it.</summary>
    public DiskShare Share => field ??= new(services.Scheduler.Turns, options, () => SyncFile(File.File, files.LogPath(Active)));

    private IDisk Disk => files.Disk;

    private Segment Active => _created[^1];

    private SegmentContent Content => _content!; // set with the first segment, and only read once there is one

    private SharedFile File => _file!; // likewise

    public void Restore(List<Segment> segments, SegmentContent content, SharedFile active)
    {
        _created.AddRange(segments);
        (_content, _file) = (content, active);
        WrittenIndex = SyncedIndex = content.LastIndex;
        NoteSynced();
    }

    /// <summary>Makes the folder and the first segment of a log that has never been written.</summary>
    public void CreateFirstSegment()
    {
        if (_created.Count > 0) return;
        files.CreateDirectory();
        var first = initial;
        Create(first, new SegmentHeader
        {
            Group = group,
            FirstIndex = first.FirstIndex,
            BaseOffset = first.BaseOffset,
            PreviousTerm = first.PreviousTerm,
            PreviousChain = 0,
            CreatedTimeMs = first.CreatedTimeMs,
        });
        WrittenIndex = SyncedIndex = first.FirstIndex - 1;
    }

    /// <summary>Writes the next entries of <paramref name="append"/> and publishes them to readers.</summary>
    public void Write(AppendOperation append, EntryEncoder encoder)
    {
        var content = Content;
        var count = encoder.Encode(append.Entries, 0, SyncedIndex, content.Chain, Active.ChainSeed);
        Invariant.Check(count > 0 && append.Entries[0].Index == content.LastIndex + 1);
        if (!TryWriteWithRoom(encoder, content.Bytes)) WriteEntries(encoder, content.Bytes);

        lock (state.Gate)
        {
            foreach (ref readonly var row in encoder.Rows) content.Observe(row.Header, row.MaxTimestampMs, options.Current.IndexIntervalBytes);
            Active.WrittenBytes = content.Bytes;
            state.Queue.Written(append, count);
            state.DiskEnd = LogIndex.Min(content.LastIndex + 1, state.Queue.TruncationFloor);
            WrittenIndex = content.LastIndex;
        }
    }

    /// <summary>
    /// After a write that ended early: removes what it left behind the last whole write. Of a roll too: it may never be tried again, because its
    /// place was truncated, and the segment before it goes on.
    /// </summary>
    public void CutUnfinishedWrite()
    {
        if (_unfinished is { } segment)
        {
            Disk.DeleteFile(files.LogPath(segment));
            Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.SnapshotSuffix));
            Disk.SyncDirectory(files.Directory);
            _unfinished = null;
        }

        if (_file is null || _file.File.Length <= Content.Bytes) return;
        CutRoom();

        // The next segment may state this length, and no other sync need come before that.
        SyncFile(_file.File, files.LogPath(Active));
    }

    /// <summary>Gives back the room behind the last entry. Until the next sync a power cut brings it back.</summary>
    public void CutRoom()
    {
        File.File.SetLength(Content.Bytes);
        Active.FileBytes = Content.Bytes;
    }

    /// <summary>Makes everything written durable.</summary>
    /// <exception cref="StorageFailedException">The sync failed; that is final, whatever the reason was.</exception>
    public void Sync()
    {
        Share.Sync();
        SyncedIndex = WrittenIndex;
        NoteSynced();
    }

    /// <summary>What a sync covers that begins now and runs beside appends.</summary>
    public SyncPoint TakeSyncPoint(long unsyncedBytes, bool writesIndex) =>
        new(File, Active, CheckpointHere(), unsyncedBytes, writesIndex ? Encode(Active, Content) : null);

    /// <summary>Carries it out. Nothing but appends changes the files meanwhile.</summary>
    /// <exception cref="StorageFailedException">The sync failed; that is final, whatever the reason was.</exception>
    public void Sync(SyncPoint point)
    {
        SyncFile(point.File.File, files.LogPath(point.Segment));
        if (point.Index is { } index) TryWriteIndex(point.Segment, index, durably: true);
    }

    /// <summary>Publishes how far the log is durable, for the node's checkpoint.</summary>
    public void NoteSynced(LogCheckpoint checkpoint)
    {
        SyncedIndex = checkpoint.SyncedIndex;
        lock (state.Gate) state.Synced = checkpoint;
    }

    /// <summary>Seals the active segment and starts the next; the active one has been synced without room behind it.</summary>
    /// <remarks>The snapshot's name and the new segment's become durable together; a segment without entries and without its
    /// snapshot is a roll that did not finish, or might as well not have, and recovery undoes it.</remarks>
    public void Roll(RollOperation roll)
    {
        var sealing = Active;
        TryWriteIndex(sealing, Encode(sealing, Content), durably: sealing.HasLostHeader);
        _unfinished = roll.Next;
        if (roll.Snapshot is { } snapshot)
            WholeFile.Replace(Disk, files.PathOf(roll.Next.FirstIndex, SegmentNames.SnapshotSuffix), snapshot.Encode(group), sync: true);
        var content = Content;
        Create(roll.Next, new SegmentHeader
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
        });
        _unfinished = null;
        lock (state.Gate)
        {
            sealing.Index = null;
            sealing.TakeTimes(content);
            sealing.LogicalBytes = content.Bytes;
        }

        NoteSynced();
    }

    /// <summary>Removes the entries from an index on, durably, before anything is written in their place.</summary>
    public void Truncate(TruncateOperation truncate)
    {
        Forget(truncate.From - 1);
        while (Active.FirstIndex > truncate.From) DeleteLastSegment();
        var active = Active;
        Invariant.Check(active == truncate.Active);
        if (_file is null) Reopen(active, truncate);
        var content = new KeptPart(files, _pool, options.Current).Of(active, File.File, Content, truncate.From, truncate.EndOffset);
        if (content.EndOffset != truncate.EndOffset || content.LastIndex >= truncate.From)
        {
            throw new LogCorruptException(new LogDamage(
                DamageKind.BadEntry, files.LogPath(active), content.Bytes, truncate.From, $"the entries to keep end at offset {content.EndOffset}, not {truncate.EndOffset}"));
        }

        var firstTimestampMs = SegmentScan.FirstTimestamp(File.File, active, content.Bytes);

        // Readers turn to what is kept before the rest goes: a file that gets shorter under them looks damaged.
        lock (state.Gate)
        {
            (active.Index, active.WrittenBytes) = (content.Index, content.Bytes);
            state.Rewrites++;
        }

        if (content.MayHaveHole || active.HasLostHeader) VouchForHole(active, content);
        else DeleteHints(active);
        File.File.SetLength(content.Bytes);
        active.FileBytes = content.Bytes;
        SyncFile(File.File, files.LogPath(active));
        lock (state.Gate)
        {
            _content = content;
            state.Rebuilt.RemoveAll(rebuilt => rebuilt.Segment == active);
            active.FirstTimestampMs = firstTimestampMs;
            AddPending(active, content);
            WrittenIndex = SyncedIndex = content.LastIndex;
        }

        NoteSynced();
    }

    /// <summary>Discards every segment and starts again behind a snapshot.</summary>
    public void Reset(ResetOperation reset)
    {
        Forget(LogIndex.Zero);
        files.SetActive(null);
        (_file, _content) = (null, null);
        foreach (var segment in _created) files.Forget(segment);
        _created.Clear();
        var createdTimeMs = reset.Next.CreatedTimeMs;
        files.CreateDirectory();
        var path = files.PathOf(reset.Next.FirstIndex, SegmentNames.ResetSuffix);
        WholeFile.Replace(Disk, path, reset.Snapshot.Encode(group), sync: true);
        Disk.SyncDirectory(files.Directory);
        LogReset.Finish(files, group, reset.Snapshot, createdTimeMs);
        reset.Next.HasSnapshot = reset.Snapshot.LastIndex > LogIndex.Zero;
        Open(reset.Next, LogReset.HeaderOf(group, reset.Snapshot, createdTimeMs).ChainSeed);
        lock (state.Gate)
        {
            WrittenIndex = SyncedIndex = reset.Snapshot.LastIndex;
            if (state.Segments[0] == reset.Next) state.DiskEnd = reset.Next.FirstIndex;
        }

        NoteSynced();
    }

    /// <summary>
    /// Turns the log to a sealed draft, before any old file goes: a reader that misses one then knows why. <see cref="FinishSwap"/> comes next.
    /// </summary>
    /// <returns>False when the log no longer holds what the draft was made of.</returns>
    public bool TryBeginSwap(ISegmentReplacement merge)
    {
        var (segment, sources) = (merge.Draft.Segment, merge.Sources);
        Invariant.Check(_swapped is null);
        lock (state.Gate)
        {
            var at = state.PositionOf(merge);
            if (at < 0) return false;
            files.SetSwapping(merge.Draft.HandOver());
            state.Segments = [.. state.Segments.AsSpan(0, at), segment, .. state.Segments.AsSpan(at + sources.Count)];
            if (state.TrimTarget == sources[0]) state.TrimTarget = segment;
            state.Rewrites++;
        }

        var position = _created.IndexOf(sources[0]);
        _created.RemoveRange(position, sources.Count);
        _created.Insert(position, segment);
        foreach (var source in sources) files.Forget(source);
        _swapped = (segment, merge.Draft.Content);
        return true;
    }

    /// <summary>Brings the folder in line with a swap that was begun, if there is one. Comes before every other change of names.</summary>
    public void FinishSwap()
    {
        if (_swapped is not var (segment, content)) return;
        SegmentSwap.CarryOut(files, segment.FirstIndex, content.LastIndex + 1);
        _swapped = null;
        files.SetSwapping(null);
        if (!TryWriteIndex(segment, Encode(segment, content), durably: false)) return;
        lock (state.Gate) segment.Index = null;
    }

    /// <summary>
    /// Deletes the segments the log no longer starts with, oldest first and each durably before the next: what a crash leaves is
    /// always a
    /// suffix without a gap. The snapshot the log now starts from has been durable since the roll. Where the suffix begins with segments that never
    /// had one, recovery deletes these as well.
    /// </summary>
    /// <param name="segmentsMax">How many at most: to delete a large file takes a while, and others wait for this log.</param>
    /// <returns>How many went.</returns>
    public int Trim(int segmentsMax = int.MaxValue)
    {
        FinishSwap();
        Segment? target;
        lock (state.Gate) target = state.TrimTarget;

        // The segment itself and not its first index: one of the same index may still wait to be truncated.
        if (target is null || !_created.Contains(target)) return 0;
        var deleted = 0;
        while (_created[0] != target)
        {
            if (deleted == segmentsMax) return deleted;
            var oldest = _created[0].FirstIndex;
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
            if (state.TrimTarget == target) state.TrimTarget = null;
        }

        return deleted;
    }

    /// <summary>
    /// Writes the active segment's index: recovery starts its scan where that ends. Everything written has been synced. Without room
    /// nothing happens: then the next start scans more.
    /// </summary>
    public void WriteActiveIndex()
    {
        Invariant.Check(SyncedIndex == WrittenIndex);
        TryWriteIndex(Active, Encode(Active, Content), durably: true);
    }

    /// <summary>Writes the indexes that readers had to build again.</summary>
    public void WriteRebuiltIndexes()
    {
        List<(Segment Segment, SegmentContent Content)> rebuilt;
        lock (state.Gate)
        {
            if (state.Rebuilt.Count == 0) return;
            rebuilt = [.. state.Rebuilt];
            state.Rebuilt.Clear();
        }

        foreach (var (segment, content) in rebuilt)
        {
            if (!_created.Contains(segment) || segment == Active || !TryWriteIndex(segment, Encode(segment, content), durably: true)) continue;
            lock (state.Gate) segment.Index = null;
        }
    }

    /// <summary>
    /// A write that makes the file longer brings zeros along up to a round length, and the next ones go over them: their sync has neither a new
    /// length nor new blocks to record, and the page cache holds the file in few large pieces instead of many small ones, which halves what
    /// reading it back costs.
    /// </summary>
    /// <returns>False when the file is long enough, or there is no room for zeros: then there may be some for the entries.</returns>
    private bool TryWriteWithRoom(EntryEncoder encoder, long position)
    {
        var end = position + encoder.Bytes;
        if (end <= Active.FileBytes) return false;
        var growth = (long)Math.Clamp(BitOperations.RoundUpToPowerOf2((ulong)end) / 2, GrowthBytesMin, GrowthBytesMax);
        Active.FileBytes = (end + growth - 1) / growth * growth;
        encoder.AddRoom((int)(Active.FileBytes - end));
        try
        {
            WriteEntries(encoder, position);
            return true;
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            encoder.RemoveRoom();
            return false;
        }
    }

    private void WriteEntries(EntryEncoder encoder, long position) => Share.Write(File.File, encoder.Pieces, position, encoder.Bytes);

    private void SyncFile(IDiskFile file, string path)
    {
        try
        {
            file.SyncData();
        }
        catch (DiskException exception)
        {
            FailedSync.Mark(Disk, path);
            throw new StorageFailedException(path, "a sync failed, so what was written before it may be lost", exception);
        }
    }

    /// <summary>Everything written is durable.</summary>
    private void NoteSynced() => NoteSynced(CheckpointHere());

    private LogCheckpoint CheckpointHere()
    {
        var content = Content;
        return new LogCheckpoint(content.LastIndex, Active.FirstIndex, content.Bytes, content.Chain, content.EndOffset, content.LastTerm);
    }

    /// <summary>The node's checkpoint must not vouch, after a crash, for entries that are about to go.</summary>
    private void Forget(LogIndex newLastIndex)
    {
        lock (state.Gate) state.Synced = null;
        services.Checkpoint?.Forget(group, newLastIndex);
    }

    private static EncodedIndex Encode(Segment segment, SegmentContent content) =>
        new(TimeIndexFile.Encode(segment.FirstIndex, segment.ChainSeed, content.Index.TimeRows), content.ToIndexFile(segment).Encode());

    private bool TryWriteIndex(Segment segment, EncodedIndex index, bool durably)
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

    private void WriteIndex(Segment segment, EncodedIndex index, bool durably)
    {
        segment.HasIndexFile = true;
        WholeFile.Replace(Disk, files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix), index.Time, durably);
        WholeFile.Replace(Disk, files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix), index.Offset, durably);
        if (durably) Disk.SyncDirectory(files.Directory);
    }

    private void Create(Segment segment, SegmentHeader header)
    {
        var path = files.LogPath(segment);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Length];
        header.Write(bytes);
        using (var file = Disk.Open(path, DiskOpenMode.OpenOrCreate))
        {
            // An earlier attempt may have left the file: a full disk stops anywhere.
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

    private void Reopen(Segment segment, TruncateOperation truncate)
    {
        _file = new SharedFile(segment, Disk.Open(files.LogPath(segment), DiskOpenMode.ReadWrite));
        files.SetActive(_file);
        EpochTable terms;
        lock (state.Gate) terms = state.Epochs.TruncatedFrom(truncate.From);
        _content = SegmentScan.LoadHints(files, segment) is { } hints && hints.Bytes == segment.WrittenBytes
            ? hints
            : SegmentScan.LoadWhole(files, _pool, options.Current, segment, _file.File, _behindActive with { Position = segment.WrittenBytes }, terms);
    }

    /// <summary>
    /// The names go durably before the segment before it is touched, so that a crash leaves a prefix of the segments.
    /// </summary>
    private void DeleteLastSegment()
    {
        RewriteNote.Progress.Delete(files);
        var last = Active;
        _behindActive = last.Start;
        files.Forget(last);
        files.SetActive(null);
        (_file, _content) = (null, null);
        Disk.DeleteFile(files.PathOf(last.FirstIndex, SegmentNames.LogSuffix));
        DeleteHintFiles(last);
        Disk.DeleteFile(files.PathOf(last.FirstIndex, SegmentNames.SnapshotSuffix));
        Disk.SyncDirectory(files.Directory);
        _created.RemoveAt(_created.Count - 1);
    }

    /// <summary>An index proves that what it covers was synced, so it goes durably before the file gets shorter.</summary>
    private void DeleteHints(Segment segment)
    {
        if (!segment.HasIndexFile) return;
        DeleteHintFiles(segment);
        Disk.SyncDirectory(files.Directory);
        segment.HasIndexFile = false;
    }

    private void DeleteHintFiles(Segment segment)
    {
        Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix));
        Disk.DeleteFile(files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix));
    }

    /// <summary>
    /// What is kept does not read back everywhere, and the entries are about to go that show that it had been synced. Without another proof the next start
    /// would take it for a torn write, and cut off what this replica has acknowledged. So an index of what is kept takes the place of the old one.
    /// </summary>
    private void VouchForHole(Segment segment, SegmentContent content)
    {
        if (File.File.Length < content.Bytes) File.File.SetLength(content.Bytes);
        SyncFile(File.File, files.LogPath(segment));
        WriteIndex(segment, Encode(segment, content), durably: true);
    }

    /// <summary>Adds what is appended but not written to what the segment is found to hold (with the gate held).</summary>
    private void AddPending(Segment segment, SegmentContent content)
    {
        segment.LogicalBytes = content.Bytes;
        segment.TakeTimes(content);
        var nextSegment = Array.Find(state.Segments, other => other.FirstIndex > segment.FirstIndex);
        for (var i = Math.Max(0, state.Tail.FindIndex(content.LastIndex + 1)); i < state.Tail.Count; i++)
        {
            ref readonly var entry = ref state.Tail[i];
            if (nextSegment is not null && entry.Index >= nextSegment.FirstIndex) break;
            segment.Note(entry);
        }
    }
}

using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Log.Recovery;
using RaftLog.Storage.Log.Scanning;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Log.Writing;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// A partition's log, which is also its Raft log: entries in segment files, addressed by index and by offset.
/// </summary>
/// <remarks>
/// The log has two sides. The <em>logical</em> side, whose members are marked "(pump)", runs on one thread at a time
/// and updates memory without waiting for the disk. The <em>physical</em> side, <see cref="Flush"/>, later applies
/// those changes on a flusher thread and reports to the <see cref="ILogObserver"/>. Reads are thread-safe: the
/// <c>Try…</c> methods read only memory, and the others may block on the disk.
/// </remarks>
public sealed class PartitionLog : IFlushable
{
    /// <summary>The size of an entry header, in bytes.</summary>
    public const int EntryHeaderBytes = EntryHeader.Length;

    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly LogWriter _writer;
    private readonly LogReader _reader;
    private readonly LiveOptions _options;
    private readonly LogServices _services;
    private readonly StateFiles _stateFiles;

    // Held while a flush or a close modifies the files. Append, TrimTo and reads do not take it.
    private readonly IoLock _flushGate = new();
    private readonly LogWriteScheduler _writes;
    private readonly TailCacheAccount _tail;

    private bool _hasAppended;

    private PartitionLog(
        SegmentFiles files,
        RaftGroupId group,
        LogOptions options,
        LogServices services,
        LogCheckpoint? checkpoint,
        LogRecovery found
    )
    {
        (_files, _options, _services, Group) = (files, new LiveOptions(services.Limit(options)), services, group);
        Segment[] segments =
            found.Corruption is null && found.Segments.Count > 0
                ? [.. found.Segments]
                : [Segment.StartingAt(new LogIndex(1))];
        _state = new LogState { Segments = segments, Corruption = found.Corruption };
        var store = new SegmentStore(_state, files, group, _options, services, segments[0]);
        _writer = new LogWriter(_state, files, store, _options, services.Reserve, services.Wal);
        _reader = new LogReader(_state, files, _options, services.Pool);
        _writes = new LogWriteScheduler(this, _writer, _flushGate, services);
        _tail = new TailCacheAccount(_state, services.TailBudget);
        _stateFiles = new StateFiles(files, group);
        Rewriter = new LogRewriter(this, _state, files, _reader, _writer, _tail, _flushGate, services);
        Repairer = new LogRepairer(this, _state, files, _options, services.Pool);
        // Keep the checkpoint of a corrupt log, because it may be the only evidence of a lost tail.
        if (found.Corruption is not null)
            _state.Synced = checkpoint;
        if (found.Corruption is not null || found.Content is not { } content)
            return;
        // Active is not null: recovery returns the active file whenever it returns Content.
        store.Restore(found.Segments, content, found.Active!);
        files.SetActive(found.Active);
        _state.Restore(content, found.Epochs, found.Configurations);
    }

    /// <summary>True if the log was closed with all written and pending data durable.</summary>
    public bool IsClosedDurably { get; private set; }

    /// <summary>The group this log belongs to.</summary>
    public RaftGroupId Group { get; }

    /// <summary>The current options. Thread-safe.</summary>
    public LogOptions Options => _options.Current;

    /// <summary>Reads and replaces closed segments, for compaction.</summary>
    public LogRewriter Rewriter { get; }

    /// <summary>Finds and replaces corrupt ranges.</summary>
    public LogRepairer Repairer { get; }

    /// <summary>Receives the range of each segment that a read cannot open, on the reading thread.</summary>
    public Action<LogCorruption>? OnUnopenableSegment
    {
        get => _reader.OnUnopenableSegment;
        set => _reader.OnUnopenableSegment = value;
    }

    /// <summary>The log's folder.</summary>
    public string Directory => _files.Directory;

    /// <summary>The first retained index (pump). The index before it is called the boundary.</summary>
    public LogIndex FirstIndex => _state.FirstIndex;

    /// <summary>The term at the boundary, 0 for a log that starts at 1 (pump).</summary>
    public Term BoundaryTerm => _state.BoundaryTerm;

    /// <summary>The last index appended; the boundary index if the log has no entries (pump).</summary>
    public LogIndex LastIndex => _state.LastIndex;

    /// <summary>The term at <see cref="LastIndex"/> (pump).</summary>
    public Term LastTerm => _state.LastTerm;

    /// <summary>
    /// The first offset physically retained. The log start offset that clients see may be higher, even inside a batch.
    /// </summary>
    public Offset FirstOffset => _state.FirstOffset;

    /// <summary>The offset the next record will get (pump).</summary>
    public Offset EndOffset => _state.EndOffset;

    /// <summary>
    /// The number of truncations and resets since the log was opened (pump). Flush reports include it.
    /// </summary>
    public long Generation => _state.Generation;

    /// <summary>The last index that may be acknowledged: synced, or in memory mode written. Thread-safe.</summary>
    public LogIndex AckableIndex => _state.AckableIndex;

    /// <summary>The immutable mapping from indexes and offsets to terms. Thread-safe.</summary>
    public EpochTable Epochs
    {
        get
        {
            lock (_state.Gate)
                return _state.Epochs;
        }
    }

    /// <summary>The corruption that makes the log unusable until <see cref="ResetTo"/>; null if none.</summary>
    public LogCorruption? Corruption => _state.Corruption;

    /// <summary>The error that permanently stopped writes to this instance; null if none.</summary>
    public StorageFailedException? Failure => _state.Failure;

    /// <summary>
    /// The durable end of the log, even after a failure or corruption; null if never synced or while dropping entries.
    /// Thread-safe.
    /// </summary>
    public LogCheckpoint? Synced
    {
        get
        {
            lock (_state.Gate)
                return _state.Synced;
        }
    }

    /// <summary>Bytes appended and not yet handed to the file system.</summary>
    public long PendingBytes
    {
        get
        {
            lock (_state.Gate)
                return _state.Queue.PendingBytes;
        }
    }

    /// <summary>The number of bytes that are not durable yet: pending, or written since the last fsync.</summary>
    public long UnflushedBytes => PendingBytes + _writer.UnsyncedBytes;

    /// <summary>The size of all segments in bytes, including pending writes.</summary>
    public long Bytes
    {
        get
        {
            lock (_state.Gate)
                return _state.Segments.Sum(static segment => segment.LogicalBytes);
        }
    }

    /// <summary>The largest record timestamp, in ms since the Unix epoch; -1 when there are no records.</summary>
    public long MaxTimestampMs => SegmentBoundaries.Max(static segment => segment.MaxTimestampMs);

    /// <summary>The segments' metadata for retention, oldest first.</summary>
    public SegmentBoundary[] SegmentBoundaries
    {
        get
        {
            lock (_state.Gate)
                return SegmentBoundary.Of(_state.Segments);
        }
    }

    /// <summary>The first index of the active segment (pump).</summary>
    public LogIndex LastSegmentIndex => _state.ActiveSegment.FirstIndex;

    /// <summary>
    /// The size in bytes of the segments after the latest snapshot, or of all segments if there is no snapshot.
    /// </summary>
    public long BytesSinceSnapshot
    {
        get
        {
            lock (_state.Gate)
            {
                var bytes = 0L;
                for (var i = _state.Segments.Length - 1; i >= 0; i--)
                {
                    bytes += _state.Segments[i].LogicalBytes;
                    if (_state.Segments[i].HasSnapshot)
                        break;
                }

                return bytes;
            }
        }
    }

    /// <summary>
    /// True until the active segment has its first batch, whose timestamp determines the segment's age (pump).
    /// </summary>
    public bool AwaitsFirstBatch
    {
        get
        {
            lock (_state.Gate)
                return _state.ActiveSegment.FirstTimestampMs is null;
        }
    }

    /// <summary>The configurations the log knows, by ascending index; the last one is in force (pump).</summary>
    public IReadOnlyList<ConfigurationEntry> Configurations => _state.Configurations;

    long IFlushable.BacklogBytes => _writer.BacklogBytes;

    FlushPriority IFlushable.Priority => FlushPriority.Ordinary;

    /// <summary>
    /// Opens the log in <paramref name="directory"/>, recovering it as needed. Blocks. The folder is made on the first
    /// append.
    /// </summary>
    /// <param name="directory">The log's own folder.</param>
    /// <param name="group">The log's group. Files of any other group are treated as corruption.</param>
    /// <param name="options">Settings.</param>
    /// <param name="checkpoint">This log's entry in the node's recovery checkpoint; null if none.</param>
    /// <param name="services">Services shared with other logs.</param>
    /// <param name="hasFailed">
    /// True if the log had an I/O error earlier in this process. Its tail must then be rewritten to count as durable.
    /// </param>
    /// <param name="tolerance">The corruption to skip instead of rejecting the log.</param>
    /// <exception cref="StorageFailedException">An I/O error. Corruption is reported in the result instead.</exception>
    public static RecoveredLog Open(
        IDisk disk,
        string directory,
        RaftGroupId group,
        LogOptions options,
        LogCheckpoint? checkpoint,
        LogServices services,
        bool hasFailed = false,
        CorruptionTolerance tolerance = CorruptionTolerance.None
    )
    {
        if (!WriteAheadLog.Covers(group))
            services = services with { Wal = null };
        var files = new SegmentFiles(disk, directory, services.Folders) { Wal = services.Wal };
        var recovery = new LogRecovery(files, group, options, checkpoint, services, hasFailed, tolerance);
        recovery.Run();
        return RecoveredLog.Of(new PartitionLog(files, group, options, services, checkpoint, recovery), recovery);
    }

    /// <summary>
    /// Sets whether written entries stay in the tail cache, and large writes in the page cache, as they do by default
    /// (pump).
    /// </summary>
    public void KeepWritesCached(bool keeps)
    {
        if (keeps == _state.KeepsWritesCached)
            return;
        _state.PageCache.IsEnabled = !keeps;

        // The writer will no longer evict the entries that are still unwritten.
        if (keeps)
            _services.TailBudget.Charge(_tail, LastIndex + 1, bytes: 0);
    }

    /// <summary>Returns the disk space of each segment, oldest first. Thread-safe; blocks.</summary>
    public SegmentUsage[] MeasureSegments() => SegmentUsage.Measure(_state, _files, Options);

    /// <summary>Sets the observer for write results. Call once, before the first append.</summary>
    public void Attach(ILogObserver observer) => _writer.Attach(observer);

    /// <summary>
    /// While true, no append, truncation or reset reaches the disk (pump). The pump keeps this true until a new term is
    /// durable, because a replica refuses to start if its log has a later term than its persisted term.
    /// </summary>
    public bool HoldsWrites
    {
        get => _state.HoldsWrites;
        set
        {
            lock (_state.Gate)
                _state.HoldsWrites = value;
            if (!value)
                _writes.Schedule();
        }
    }

    /// <summary>
    /// Applies new options to subsequent operations (pump). On a switch to <see cref="SyncMode.Durable"/>, unsynced
    /// entries are synced and then reported as ackable again.
    /// </summary>
    public void Configure(LogOptions options)
    {
        lock (_state.Gate)
        {
            var syncs = options.SyncMode == SyncMode.Durable && _options.Current.SyncMode == SyncMode.Memory;
            _options.Current = _services.Limit(options);
            if (!syncs)
                return;
            _state.AckableIndex = LogIndex.Min(
                _state.AckableIndex,
                _state.Synced?.SyncedIndex ?? _state.FirstIndex - 1
            );
        }

        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// The term at <paramref name="index"/>, from the boundary to the last index, both inclusive (pump).
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is outside that range.</exception>
    public Term TermAt(LogIndex index) => _state.TermAt(index);

    /// <summary>
    /// The last index in [boundary, <paramref name="notAfter"/>] whose term is at most <paramref name="term"/>; the
    /// boundary when there is none (pump).
    /// </summary>
    public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter) =>
        LogIndex.Max(FirstIndex - 1, _state.Epochs.LastIndexWithTermAtMost(term, LogIndex.Min(notAfter, LastIndex)));

    /// <summary>
    /// Returns the index, between <paramref name="from"/> and <paramref name="last"/> inclusive, at which the entries
    /// total about <paramref name="bytesMax"/> bytes. Exact for entries in memory, otherwise an estimate (pump).
    /// </summary>
    public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax)
    {
        last = LogIndex.Min(last, LastIndex);
        if (from >= last)
            return from;
        lock (_state.Gate)
            return TailReader.LimitBytes(_state, from, last, bytesMax);
    }

    /// <summary>
    /// Appends entries (pump). The log adds its own payload references. The write is started by the next
    /// <see cref="WriteAppended"/>, so that the caller can first send the entries to the followers. The entries take
    /// longer to reach a follower's disk than the local disk.
    /// </summary>
    /// <exception cref="InvariantBrokenException">
    /// An entry is out of sequence or mismatches its batch, or the log is corrupt or closed.
    /// </exception>
    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        if (entries.IsEmpty)
            return;
        long tailBytes;
        lock (_state.Gate)
            tailBytes = _state.Append(entries);
        _services.TailBudget.Charge(_state.KeepsWritesCached ? _tail : null, entries[^1].LastIndex + 1, tailBytes);
        _hasAppended = true;
    }

    /// <summary>Schedules the write of the appended entries (pump).</summary>
    public void WriteAppended()
    {
        if (!_hasAppended)
            return;
        _hasAppended = false;
        _writes.StartWrite();
    }

    /// <summary>
    /// True if the segment's size, age or index size requires a <see cref="Roll"/> before the next append (pump).
    /// </summary>
    /// <param name="payloadBytes">
    /// The entry's payload size, plus the full size of any entries that will be appended before it.
    /// </param>
    /// <param name="nowMs">The wall clock, for the segment's age.</param>
    /// <param name="trimsWholeLog">
    /// True if the entry makes all earlier entries obsolete. Rolling lets their segments be deleted.
    /// </param>
    /// <param name="timestampMs">
    /// The batch's largest timestamp; -1 if its records have none; null if the entry is not a batch.
    /// </param>
    public bool ShouldRollBefore(long payloadBytes, long nowMs, bool trimsWholeLog = false, long? timestampMs = null)
    {
        lock (_state.Gate)
            return LastIndex >= LastSegmentIndex
                && (
                    trimsWholeLog
                    || RollLimits.AreReached(_state.ActiveSegment, Group, Options, payloadBytes, timestampMs, nowMs)
                );
    }

    /// <summary>
    /// Starts a new segment after <see cref="LastIndex"/>, with a snapshot of the state at that index (pump). The
    /// snapshot is durable before the segment is used. <see cref="TrimTo"/> may then drop the earlier segments.
    /// </summary>
    /// <param name="snapshotState">The state machine's bytes; not copied, so they must not change.</param>
    /// <param name="configuration">
    /// The configuration in force at that index; null to take it from the log's entries.
    /// </param>
    /// <param name="nowMs">The wall clock, for the new segment's age.</param>
    public void Roll(ReadOnlyMemory<byte> snapshotState, ConfigurationEntry? configuration, long nowMs)
    {
        lock (_state.Gate)
            _state.Roll(
                _state.Describe(snapshotState) with
                {
                    Configurations = _state.LastConfigurations(configuration),
                },
                nowMs
            );
        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// Starts a new segment after <see cref="LastIndex"/> without a snapshot (pump). Used when the snapshot would be
    /// larger than <see cref="BytesSinceSnapshot"/>. The log cannot be trimmed to this segment, and recovery also
    /// replays the previous segment.
    /// </summary>
    public void RollWithoutSnapshot(long nowMs)
    {
        lock (_state.Gate)
            _state.Roll(snapshot: null, nowMs);
        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// Drops the entries at and after <paramref name="index"/> (pump). Reads a few KiB if that entry is not in memory.
    /// </summary>
    /// <exception cref="StorageFailedException">Reading the entry from disk failed.</exception>
    public void TruncateFrom(LogIndex index)
    {
        if (index > LastIndex)
            return;
        using var lease = new EntryLease();
        Invariant.Check(ReadEntries(index, index, 1, lease) == LogReadStatus.Hit && lease.Entries[0].Index == index);
        TruncateFrom(index, lease.Entries[0].BaseOffset);
    }

    /// <summary>
    /// Drops the entries at and after <paramref name="index"/>, without any I/O (pump). The truncation is durable
    /// before any later append is reported as flushed.
    /// </summary>
    /// <param name="index">The first index to drop; must be above the boundary.</param>
    /// <param name="endOffset">
    /// The new log end offset, which a follower takes from the base offset of the leader's replacement entry.
    /// </param>
    public void TruncateFrom(LogIndex index, Offset endOffset)
    {
        if (index > LastIndex)
            return;
        long tailBytes;
        lock (_state.Gate)
            tailBytes = _state.TruncateFrom(index, endOffset, _writer.WrittenIndex);
        ReleaseAndFlush(tailBytes);
    }

    /// <summary>
    /// Drops the segments before <paramref name="firstIndex"/>, which must be the first index of a segment with a
    /// snapshot (pump). Their files are deleted later, oldest first.
    /// </summary>
    /// <returns>False when no such segment exists, or its snapshot file was lost: the log stays as it is.</returns>
    public bool TrimTo(LogIndex firstIndex)
    {
        long? tailBytes;
        lock (_state.Gate)
            tailBytes = _state.TrimTo(firstIndex);
        if (tailBytes is null)
            return false;
        ReleaseAndFlush(tailBytes.Value);
        return true;
    }

    /// <summary>
    /// Discards the log and restarts it after <paramref name="snapshot"/> (InstallSnapshot, Raft §7), or empty if the
    /// snapshot's last index is 0 (pump). This also clears corruption. Once the reset is durable, that index is
    /// reported to the observer.
    /// </summary>
    public void ResetTo(LogSnapshot snapshot, long nowMs)
    {
        long tailBytes;
        lock (_state.Gate)
            tailBytes = _state.ResetTo(snapshot, nowMs);
        ReleaseAndFlush(tailBytes);
    }

    /// <summary>
    /// Marks the log corrupt after a read or the scrubber found bad data. Only <see cref="ResetTo"/> is then allowed
    /// (pump).
    /// </summary>
    public void MarkCorrupt(LogCorruption corruption)
    {
        lock (_state.Gate)
            _state.Corruption ??= corruption;
    }

    /// <summary>
    /// Leases whole batches from the tail cache, from the batch that holds <paramref name="from"/> up to
    /// <paramref name="endExclusive"/>. If compaction left no records there, returns one empty batch. Thread-safe;
    /// never blocks.
    /// </summary>
    /// <param name="from">The first offset wanted.</param>
    /// <param name="endExclusive">The high watermark or last stable offset.</param>
    /// <param name="bytesMax">The limit on the batches' total size.</param>
    /// <param name="atLeastOne">Return the first batch even if it is larger (KIP-74).</param>
    /// <param name="into">Empty; receives the batches.</param>
    public LogReadStatus TryReadTail(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into)
    {
        Invariant.Check(into.Batches.Count == 0);
        lock (_state.Gate)
            return TailReader.ReadBatches(_state, from, endExclusive, bytesMax, atLeastOne, into);
    }

    /// <summary>
    /// Like <see cref="TryReadTail"/>, but reads the segment files. Blocks; must not run on the pump.
    /// </summary>
    /// <exception cref="LogCorruptException">The first requested batch is corrupt.</exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public LogReadStatus Read(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into) =>
        _reader.ReadBatches(from, endExclusive, bytesMax, atLeastOne, into);

    /// <summary>
    /// Leases the entries from <paramref name="from"/> through <paramref name="last"/> from the tail cache: as many as
    /// fit in <paramref name="bytesMax"/>, but at least one. Thread-safe; never blocks.
    /// </summary>
    public LogReadStatus TryReadTailEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        Invariant.Check(into.Entries.Count == 0);
        lock (_state.Gate)
            return TailReader.ReadEntries(_state, from, last, bytesMax, into);
    }

    /// <summary>Like <see cref="TryReadTailEntries"/>, but falls back to the disk. Thread-safe; may block.</summary>
    /// <exception cref="LogCorruptException">The first requested entry is corrupt.</exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public LogReadStatus ReadEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        var status = TryReadTailEntries(from, last, bytesMax, into);
        return status == LogReadStatus.NotInMemory ? _reader.ReadEntries(from, last, bytesMax, into) : status;
    }

    /// <summary>
    /// Visits every entry from <paramref name="from"/> to the end in order, to rebuild state from. Blocks.
    /// </summary>
    /// <param name="from">The first index.</param>
    /// <param name="visitor">Called for each entry.</param>
    /// <param name="onCorruption">Called for each skipped corrupt range. If null, corruption throws.</param>
    /// <returns>The index after the last one visited.</returns>
    /// <exception cref="LogCorruptException">An entry is corrupt and <c>onCorruption</c> is null.</exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public LogIndex Replay(LogIndex from, EntryVisitor visitor, Action<LogCorruption>? onCorruption = null)
    {
        var last = LastIndex;
        var next = _reader.Replay(LogIndex.Max(from, FirstIndex), last, visitor, onCorruption);
        using var lease = new EntryLease();
        while (next <= last && TryReadTailEntries(next, last, SegmentScan.ScanBytes, lease) == LogReadStatus.Hit)
        {
            foreach (var entry in lease.Entries)
                visitor(entry, entry.PayloadSpan);
            next = lease.Entries[^1].LastIndex + 1;
            lease.Dispose();
        }

        return next;
    }

    /// <summary>
    /// The first batch that ends at or before <paramref name="endExclusive"/> and may hold a record at or after
    /// <paramref name="timestampMs"/>; null when there is none. Any thread but the pump; may block.
    /// </summary>
    /// <param name="timestampMs">The time, inclusive.</param>
    /// <param name="endExclusive">The high watermark or last stable offset.</param>
    /// <param name="beforeSkip">Receives each corrupt range that the search skips, and may throw to end it.</param>
    /// <exception cref="LogCorruptException">The whole log is marked corrupt.</exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public TimestampCandidate? FindOffsetByTime(
        long timestampMs,
        Offset endExclusive,
        Action<LogCorruption>? beforeSkip = null
    )
    {
        if (_reader.FindTimestamp(timestampMs, endExclusive, beforeSkip) is { } onDisk)
            return onDisk;
        lock (_state.Gate)
            return TailReader.FindTimestamp(_state, timestampMs, endExclusive);
    }

    /// <summary>
    /// Prepares a check of the segments that start at or after <paramref name="from"/>. Thread-safe; never blocks.
    /// </summary>
    public LogScrub BeginScrub(LogIndex from) => new(_state, _files, Group, _services.Pool, from);

    /// <summary>
    /// Reads the snapshot that a segment starts from, for InstallSnapshot; null if it is missing or corrupt. Blocks.
    /// </summary>
    /// <param name="firstIndex">The segment's first index, as in <see cref="SegmentBoundaries"/>.</param>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public LogSnapshot? ReadSnapshot(LogIndex firstIndex) => _reader.ReadSnapshot(firstIndex, Group);

    /// <summary>
    /// The state machine's bytes as of <see cref="LastIndex"/>, ready for <see cref="SaveState"/> (pump).
    /// </summary>
    /// <param name="state">The serialised state. It is not copied, so it must not change.</param>
    public LogSnapshot DescribeState(ReadOnlyMemory<byte> state)
    {
        lock (_state.Gate)
            return _state.Describe(state);
    }

    /// <summary>Saves a state for <see cref="ReadSavedState"/>, best effort. Thread-safe; blocks.</summary>
    public void SaveState(LogSnapshot snapshot) => _stateFiles.Write(snapshot);

    /// <summary>
    /// Reads the newest saved state that matches an entry in the log; null if none. Blocks; must not run during
    /// appends.
    /// </summary>
    public LogSnapshot? ReadSavedState() =>
        _stateFiles.ReadNewest(snapshot =>
            snapshot.LastIndex >= FirstIndex
            && snapshot.LastIndex <= LastIndex
            && TermAt(snapshot.LastIndex) == snapshot.LastTerm
        );

    /// <summary>Runs the pending disk operations on a flusher thread. Does nothing once the log is closed.</summary>
    public bool Flush() => _writes.Flush();

    /// <summary>Retries the pending writes, in case the disk has free space again. Thread-safe.</summary>
    public void RetryAfterDiskFull() => _services.Scheduler.Schedule(this);

    /// <summary>
    /// Schedules a write of the active segment's index, which shortens recovery. For a log that is going idle.
    /// Thread-safe.
    /// </summary>
    public void RequestCheckpoint()
    {
        _writer.RequestCheckpoint();
        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// In memory mode, schedules a background fsync if unsynced data is old enough. Called periodically by one thread.
    /// </summary>
    public void Tick(long nowMs)
    {
        if (_options.Current.SyncMode == SyncMode.Memory && _writer.RequestSyncWhenDue(nowMs))
            _writes.ScheduleBackgroundSync();
    }

    /// <summary>
    /// Returns the log's durable end for the node's <see cref="RecoveryCheckpoint"/>. Returns null if nothing was
    /// written, the log has failed, or synced entries are being dropped. Thread-safe.
    /// </summary>
    public LogCheckpoint? TakeCheckpoint()
    {
        lock (_state.Gate)
        {
            if (_state.Synced is not { } synced || _state.Failure is not null)
                return null;
            return synced.SyncedIndex < _state.Queue.TruncationFloor ? synced : null;
        }
    }

    /// <summary>
    /// Writes and syncs pending entries, writes the indexes so that the next startup needs no scan, and closes the
    /// files. The caller must have stopped the pump. Waits for a running flush; later flushes and closes do nothing.
    /// </summary>
    /// <returns>
    /// The result of <see cref="TakeCheckpoint"/>, which covers the whole log unless it is corrupt; null if some data
    /// is not durable.
    /// </returns>
    public LogCheckpoint? Close()
    {
        Rewriter.End();
        Repairer.End();
        using (_flushGate.EnterScope())
            return (!_state.IsClosed && FinishAndClose()) || _state.Corruption is not null ? TakeCheckpoint() : null;
    }

    /// <summary>
    /// Closes a log that will be deleted or not used, without writing pending entries or an index. An index could cover
    /// corrupt ranges and hide them from the next recovery. The caller must have stopped the pump.
    /// </summary>
    public void Discard()
    {
        Rewriter.End();
        Repairer.End();
        using (_flushGate.EnterScope())
        {
            if (_state.IsClosed)
                return;
            _writer.AbandonSync();
            CloseFiles();
        }
    }

    private bool FinishAndClose()
    {
        // Each call writes a bounded part of the pending data.
        while (_writer.Flush(IFlushScheduler.FlushBytesLimit))
            continue;
        IsClosedDurably = _writer.TryFinish();
        CloseFiles();
        return IsClosedDurably;
    }

    private void CloseFiles()
    {
        long tailBytes;
        lock (_state.Gate)
            tailBytes = _state.Close();
        _services.TailBudget.Release(tailBytes);
        _tail.Close();
        _files.Dispose();
    }

    private void ReleaseAndFlush(long tailBytes)
    {
        _services.TailBudget.Release(tailBytes);
        _services.Scheduler.Schedule(this);
    }
}

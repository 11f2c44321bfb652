using System.Diagnostics;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The log of one partition, which is the log of its Raft group: entries in segment files, addressed by index and by offset.
/// </summary>
/// <remarks>
/// Two sides. The <em>logical</em> side (everything documented as the pump's) is called by one thread at a time, decides at once and never
/// waits for the disk; what it decided is carried out later by the <em>physical</em> side, <see cref="Flush"/>, on a flusher thread, and reported
/// to the <see cref="ILogObserver"/>. In memory mode the pump carries out small appends itself (<see cref="WriteAppended"/>). Reads are for any
/// thread; those named <c>Try…</c> look at memory only, the others may block on the disk.
/// </remarks>
public sealed partial class PartitionLog : IFlushable
{
    /// <summary>What an entry takes beside its payload, in bytes.</summary>
    public const int EntryHeaderBytes = EntryHeader.Length;

    private const long WrittenHereBytesMax = 64 << 10;

    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly LogWriter _writer;
    private readonly LogReader _reader;
    private readonly LiveOptions _options;
    private readonly LogServices _services;

    // Held while the files are changed: by a flush, and by the close that ends them. Appending, trimming and reading do without it.
    private readonly Lock _flushGate = new();
    private readonly BackgroundSync _backgroundSync;
    private readonly TailCacheBudget.Owner _tailOwner;

    private bool _hasAppended;

    private PartitionLog(SegmentFiles files, RaftGroupId group, LogOptions options, LogServices services, LogCheckpoint? checkpoint, in LogRecovery.Found found)
    {
        (_files, _options, _services, Group) = (files, new LiveOptions(options), services, group);
        Segment[] segments = found.Damage is null && found.Segments.Count > 0 ? [.. found.Segments] : [FirstSegment()];
        _state = new LogState { Segments = segments, Damage = found.Damage };
        var store = new SegmentStore(_state, files, group, _options, services, segments[0]);
        _writer = new LogWriter(_state, files, store, _options, services.Reserve);
        _reader = new LogReader(_state, files, _options, services.Pool);
        _backgroundSync = new BackgroundSync(_writer, _flushGate);
        _tailOwner = new TailCacheBudget.Owner(this);
        _stateFiles = new StateFiles(files, group);
        Rewriter = new LogRewriter(this, _state, files, _reader, _writer, _flushGate, services);
        Repairer = new LogRepairer(this, _state, files, _options, services.Pool);
        if (found.Damage is not null) _state.Synced = checkpoint; // nothing else may say that the log has lost its end
        if (found.Damage is not null || found.Content is not { } content) return;
        store.Restore(found.Segments, content, found.Active!); // recovered with the content
        files.SetActive(found.Active);
        var first = segments[0];
        (_state.FirstIndex, _state.FirstOffset, _state.BoundaryTerm) = (first.FirstIndex, first.BaseOffset, first.PreviousTerm);
        (_state.LastIndex, _state.EndOffset) = (content.LastIndex, content.EndOffset);
        _state.LastTerm = content.LastIndex == _state.FirstIndex - 1 ? _state.BoundaryTerm : content.LastTerm;
        _state.Epochs = found.Epochs;
        _state.Configurations.AddRange(found.Configurations);
        _state.DiskEnd = content.LastIndex + 1;
        _state.AckableIndex = content.LastIndex;
    }

    /// <summary>True once it was closed with everything durable that was written or pending.</summary>
    public bool IsClosedDurably { get; private set; }

    /// <summary>The group this log belongs to.</summary>
    public RaftGroupId Group { get; }

    /// <summary>The options in force. Any thread.</summary>
    public LogOptions Options => _options.Current;

    /// <summary>Reads and replaces closed segments, for compaction.</summary>
    public LogRewriter Rewriter { get; }

    /// <summary>Finds and replaces corrupt ranges.</summary>
    public LogRepairer Repairer { get; }

    /// <summary>The log's folder.</summary>
    public string Directory => _files.Directory;

    /// <summary>The first index kept (pump). The index before it is the boundary.</summary>
    public LogIndex FirstIndex => _state.FirstIndex;

    /// <summary>The term at the boundary, 0 for a log that starts at 1 (pump).</summary>
    public Term BoundaryTerm => _state.BoundaryTerm;

    /// <summary>The last index appended; the boundary when there is none (pump).</summary>
    public LogIndex LastIndex => _state.LastIndex;

    /// <summary>The term at <see cref="LastIndex"/> (pump).</summary>
    public Term LastTerm => _state.LastTerm;

    /// <summary>
    /// The offset of the first record kept, inclusive. Physical: the log start clients see may lie inside a batch after it.
    /// </summary>
    public Offset FirstOffset => _state.FirstOffset;

    /// <summary>The offset the next record will get (pump).</summary>
    public Offset EndOffset => _state.EndOffset;

    /// <summary>How often the log was truncated or reset since it was opened (pump); flush reports carry it.</summary>
    public long Generation => _state.Generation;

    /// <summary>The last index that may be acknowledged: synced, or in memory mode written. Any thread.</summary>
    public LogIndex AckableIndex => _state.AckableIndex;

    /// <summary>Which term each index and offset belongs to; immutable. Any thread.</summary>
    public EpochTable Epochs
    {
        get { lock (_state.Gate) return _state.Epochs; }
    }

    /// <summary>Where the log is damaged; null when it is sound. A damaged log serves nothing until <see cref="ResetTo"/>.</summary>
    public LogDamage? Damage => _state.Damage;

    /// <summary>Why the log can no longer be written; null while it can. Final for this incarnation.</summary>
    public StorageFailedException? Failure => _state.Failure;

    /// <summary>What syncs have covered, also after a failure or damage; null when the log was never synced, or was about to drop entries. Any thread.</summary>
    public LogCheckpoint? Synced
    {
        get { lock (_state.Gate) return _state.Synced; }
    }

    /// <summary>Bytes appended and not yet handed to the file system.</summary>
    public long PendingBytes
    {
        get { lock (_state.Gate) return _state.Queue.PendingBytes; }
    }

    /// <summary>Bytes a sync has not covered yet: pending, or written since the last one.</summary>
    public long UnflushedBytes => PendingBytes + _writer.UnsyncedBytes;

    /// <summary>Size of all segments in bytes, with what is pending.</summary>
    public long Bytes
    {
        get
        {
            lock (_state.Gate) return _state.Segments.Sum(static segment => segment.LogicalBytes);
        }
    }

    /// <summary>The largest record timestamp in the log in ms since the Unix epoch; -1 when there are no records.</summary>
    public long MaxTimestampMs => SegmentBoundaries.Max(static segment => segment.MaxTimestampMs);

    /// <summary>Opens the log in <paramref name="directory"/>, recovering it as needed. Blocks. The folder is made on the first append.</summary>
    /// <param name="disk">The disk.</param>
    /// <param name="directory">The log's own folder.</param>
    /// <param name="group">Files of any other group are refused as damage.</param>
    /// <param name="options">Settings.</param>
    /// <param name="checkpoint">What the node's checkpoint says of this log; null when it says nothing.</param>
    /// <param name="services">What the log shares with others.</param>
    /// <param name="hasFailed">True when the disk refused it before in this process: then what reads back counts only once written again.</param>
    /// <param name="tolerance">What is passed over instead of refusing the log.</param>
    /// <exception cref="StorageFailedException">The disk refused to answer. Damage is no exception but part of the result.</exception>
    public static RecoveredLog Open(
        IDisk disk, string directory, RaftGroupId group, LogOptions options, LogCheckpoint? checkpoint, LogServices services,
        bool hasFailed = false, DamageTolerance tolerance = DamageTolerance.None)
    {
        var files = new SegmentFiles(disk, directory, services.Folders);
        var found = new LogRecovery(files, group, options, checkpoint, services.Pool) { HasFailed = hasFailed, Tolerance = tolerance }.Run();
        return new RecoveredLog
        {
            HasSegments = found.Segments.Count > 0,
            Log = new PartitionLog(files, group, options, services, checkpoint, found),
            Verdict = found.Damage is not null ? RecoveryVerdict.Corrupt
                : found.BytesCut > 0 ? RecoveryVerdict.TornTail
                : RecoveryVerdict.Clean,
            BytesCut = found.BytesCut,
            Damage = found.Damage,
            PassedOver = found.PassedOver,
            HasGivenUpEnd = found.HasGivenUpEnd,
            MayLackConfiguration = found.MayLackConfiguration,
            Configurations = found.Damage is null or { Kind: DamageKind.UnreadableEnd } || tolerance != DamageTolerance.None ? found.Configurations : [],
            LatestSnapshot = found.Damage is null ? found.LatestSnapshot : null,
        };
    }

    /// <summary>Says who is told what became of the writes; once, before the first append.</summary>
    public void Attach(ILogObserver observer) => _writer.Attach(observer);

    /// <summary>
    /// While true, nothing that was appended, truncated or reset reaches the disk (pump). Set while a term is not durable, because an entry
    /// of a term later than the one on record would make the replica refuse to start.
    /// </summary>
    public bool HoldsWrites
    {
        get => _state.HoldsWrites;
        set
        {
            lock (_state.Gate) _state.HoldsWrites = value;
            if (!value) _services.Scheduler.Schedule(this);
        }
    }

    /// <summary>
    /// Takes over altered options; they count for what comes after (pump). On the way to <see cref="SyncMode.Durable"/> what was only written is
    /// synced, and reported once more as what may be acknowledged.
    /// </summary>
    public void Configure(LogOptions options)
    {
        lock (_state.Gate)
        {
            var syncs = options.SyncMode == SyncMode.Durable && _options.Current.SyncMode == SyncMode.Memory;
            _options.Current = options;
            if (!syncs) return;
            _state.AckableIndex = LogIndex.Min(_state.AckableIndex, _state.Synced?.SyncedIndex ?? _state.FirstIndex - 1);
        }

        _services.Scheduler.Schedule(this);
    }

    /// <summary>The term at <paramref name="index"/>, from the boundary to the last index, both inclusive (pump).</summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is outside that range.</exception>
    public Term TermAt(LogIndex index)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(index, FirstIndex - 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(index, LastIndex);
        return index == FirstIndex - 1 ? BoundaryTerm : _state.Epochs.TermAt(index);
    }

    /// <summary>
    /// The last index in [boundary, <paramref name="notAfter"/>] whose term is at most <paramref name="term"/>; the boundary when there is none
    /// (pump).
    /// </summary>
    public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter) =>
        LogIndex.Max(FirstIndex - 1, _state.Epochs.LastIndexWithTermAtMost(term, LogIndex.Min(notAfter, LastIndex)));

    /// <summary>
    /// The last index such that the entries from <paramref name="from"/> to it take about <paramref name="bytesMax"/> bytes; at least
    /// <paramref name="from"/>, at most <paramref name="last"/>. Exact for what is in memory, an estimate else (pump).
    /// </summary>
    public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax)
    {
        last = LogIndex.Min(last, LastIndex);
        if (from >= last) return from;
        lock (_state.Gate) return TailReader.LimitBytes(_state, from, last, bytesMax);
    }

    /// <summary>
    /// Appends entries (pump). Their payloads get references of our own; the caller keeps its. Nothing is written before the next
    /// <see cref="WriteAppended"/>, which comes after what is more urgent: followers have the longer way to their disks.
    /// </summary>
    /// <exception cref="InvariantBrokenException">
    /// An entry does not continue the log, its batch disagrees with it, or the log is damaged, failed or closed.
    /// </exception>
    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        if (entries.IsEmpty) return;
        CheckWritable();
        var tailBytes = 0L;
        lock (_state.Gate)
        {
            foreach (ref readonly var entry in entries)
            {
                tailBytes += _state.Append(entry);
            }

            _state.Queue.Append(entries);
        }

        _services.TailBudget.Charge(_tailOwner, entries[^1].LastIndex + 1, tailBytes);
        _hasAppended = true;
    }

    /// <summary>
    /// Has what was appended written (pump). In memory mode, where that is a copy into the page cache, little is written here and now: waking a
    /// flusher thread costs several times as much. A flusher thread does it all the same when the writer would have to sleep.
    /// </summary>
    /// <param name="mayWriteHere">False on a thread that must not sleep, however unlikely that is.</param>
    public void WriteAppended(bool mayWriteHere = true)
    {
        if (!_hasAppended) return;
        _hasAppended = false;
        var more = true;
        if (_options.Current.SyncMode == SyncMode.Memory && PendingBytes <= WrittenHereBytesMax
            && mayWriteHere && _services.Scheduler.TakesSmallWritesAtOnce && _flushGate.TryEnter())
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                more = _writer.WriteAppends();
            }
            finally
            {
                _flushGate.Exit();
            }

            _services.Scheduler.SmallWriteTook(Stopwatch.GetElapsedTime(began));
        }

        if (more) _services.Scheduler.Schedule(this);
        ScheduleBackgroundSync();
    }

    /// <summary>Drops the entries from <paramref name="index"/> on (pump). Reads a few KiB from disk when the entry is not in memory.</summary>
    /// <exception cref="StorageFailedException">The entry had to be read and could not be.</exception>
    public void TruncateFrom(LogIndex index)
    {
        if (index > LastIndex) return;
        using var lease = new EntryLease();
        Invariant.Check(ReadEntries(index, index, 1, lease) == LogReadStatus.Hit && lease.Entries[0].Index == index);
        TruncateFrom(index, lease.Entries[0].BaseOffset);
    }

    /// <summary>
    /// Drops the entries from <paramref name="index"/> on, without any I/O (pump). The truncation is durable before anything appended after it
    /// is reported flushed.
    /// </summary>
    /// <param name="index">The first to drop; above the boundary.</param>
    /// <param name="endOffset">Where the log ends then: the base offset of the entry that takes the place (a follower has it from its leader).</param>
    public void TruncateFrom(LogIndex index, Offset endOffset)
    {
        if (index > LastIndex) return;
        CheckWritable();
        Invariant.Check(index >= FirstIndex);
        long tailBytes;
        lock (_state.Gate)
        {
            tailBytes = _state.Tail.TruncateFrom(index);
            var keep = _state.Segments.Length;
            while (keep > 1 && _state.Segments[keep - 1].FirstIndex > index) keep--;
            _state.Segments = _state.Segments[..keep];
            _state.Epochs = _state.Epochs.TruncatedFrom(index);
            _state.Configurations.RemoveAll(configuration => configuration.Index >= index);
            (_state.LastIndex, _state.EndOffset) = (index - 1, endOffset);
            _state.LastTerm = TermAt(index - 1);
            _state.Rewrites++;
            _state.Generation++;
            ForgetUnwritten(index, endOffset);
            _state.DiskEnd = LogIndex.Min(_state.DiskEnd, index);
            _state.AckableIndex = LogIndex.Min(_state.AckableIndex, index - 1);
        }

        _services.TailBudget.Release(tailBytes);
        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// Drops the segments before <paramref name="firstIndex"/>, which must be the first index of a segment with a snapshot (pump). Their
    /// files go later, oldest first.
    /// </summary>
    /// <returns>False when no such segment exists, or its snapshot file was lost: the log stays as it is.</returns>
    public bool TrimTo(LogIndex firstIndex)
    {
        CheckWritable();
        if (firstIndex <= FirstIndex) return false;
        long tailBytes;
        lock (_state.Gate)
        {
            var at = Array.FindIndex(_state.Segments, segment => segment.FirstIndex == firstIndex);
            if (at <= 0 || !_state.Segments[at].HasSnapshot) return false;
            var first = _state.Segments[at];
            _state.Segments = _state.Segments[at..];
            (_state.FirstIndex, _state.FirstOffset, _state.BoundaryTerm) = (first.FirstIndex, first.BaseOffset, first.PreviousTerm);
            _state.Epochs = _state.Epochs.TrimmedTo(firstIndex - 1);
            _state.TrimTarget = first;
            tailBytes = _state.Tail.EvictBelow(LogIndex.Min(firstIndex, _state.DiskEnd));
        }

        _services.TailBudget.Release(tailBytes);
        _services.Scheduler.Schedule(this);
        return true;
    }

    /// <summary>
    /// Discards everything and starts again right after <paramref name="snapshot"/> (InstallSnapshot, Raft §7), or from nothing when its last
    /// index is 0 (pump). Also the way out of damage. Reported to the observer at the snapshot's last index once durable.
    /// </summary>
    public void ResetTo(LogSnapshot snapshot, long nowMs)
    {
        Invariant.Check(!_state.IsClosed && _state.Failure is null && snapshot.Epochs.LastTerm == snapshot.LastTerm);
        long tailBytes;
        lock (_state.Gate)
        {
            tailBytes = _state.Tail.TruncateFrom(LogIndex.Zero);
            _state.Queue.Clear();
            var next = SegmentAfter(snapshot, nowMs);
            _state.Segments = [next];
            _state.Rebuilt.Clear();
            _state.Epochs = snapshot.Epochs.TrimmedTo(snapshot.LastIndex);
            _state.Configurations.Clear();
            _state.Configurations.AddRange(snapshot.Configurations);
            (_state.FirstIndex, _state.FirstOffset, _state.BoundaryTerm) = (next.FirstIndex, next.BaseOffset, next.PreviousTerm);
            (_state.LastIndex, _state.EndOffset, _state.LastTerm) = (snapshot.LastIndex, snapshot.EndOffset, snapshot.LastTerm);
            _state.DiskEnd = next.FirstIndex;
            _state.AckableIndex = LogIndex.Zero;
            _state.TrimTarget = null;
            _state.Damage = null;
            _state.Resets++;
            _state.Rewrites++;
            _state.Generation++;
            _state.Queue.Add(new ResetOperation(next, snapshot));
        }

        _services.TailBudget.Release(tailBytes);
        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// Refuses everything from now on but <see cref="ResetTo"/>: a read, or the scrubber, found bytes unlike those written (pump).
    /// </summary>
    public void MarkDamaged(LogDamage damage)
    {
        lock (_state.Gate) _state.Damage ??= damage;
    }

    /// <summary>The configurations the log knows, by ascending index; the last one is in force (pump).</summary>
    public IReadOnlyList<ConfigurationEntry> Configurations => _state.Configurations;

    long IFlushable.BacklogBytes => _writer.BacklogBytes;

    /// <summary>The physical side: carries out what is pending, on a flusher thread. Does nothing once the log is closed.</summary>
    public bool Flush()
    {
        bool more;
        lock (_flushGate) more = _writer.Flush();
        ScheduleBackgroundSync();
        _services.TailBudget.EvictOldest();
        return more;
    }

    /// <summary>Tries the pending writes again, after room was made or as a probe. Any thread.</summary>
    public void RetryAfterDiskFull() => _services.Scheduler.Schedule(this);

    /// <summary>Has the active segment's index written, so that the next start scans only what follows. Any thread; for a log going idle.</summary>
    public void RequestCheckpoint()
    {
        _writer.RequestCheckpoint();
        _services.Scheduler.Schedule(this);
    }

    /// <summary>In memory mode, syncs in the background what has been unsynced for long enough; called now and then by one thread.</summary>
    public void Tick(long nowMs)
    {
        if (_options.Current.SyncMode == SyncMode.Memory && _writer.RequestSyncWhenDue(nowMs)) ScheduleBackgroundSync();
    }

    /// <summary>
    /// How far the log is durable, for the node's <see cref="RecoveryCheckpoint"/>; null when it should say nothing of this log: nothing was
    /// written, or entries are just being dropped. Any thread.
    /// </summary>
    public LogCheckpoint? TakeCheckpoint()
    {
        lock (_state.Gate)
        {
            if (_state.Synced is not { } synced || _state.Failure is not null) return null;
            return synced.SyncedIndex < _state.Queue.TruncationFloor ? synced : null;
        }
    }

    /// <summary>
    /// Writes what is pending, syncs, writes the indexes (so that the next start scans nothing) and closes the files. The caller has stopped the
    /// pump; a flush under way is waited for, and later ones find nothing to do. Closing again does nothing.
    /// </summary>
    /// <returns>As <see cref="TakeCheckpoint"/>, covering the whole log unless it is damaged; null when not everything is durable, as after a crash.</returns>
    public LogCheckpoint? Close()
    {
        Rewriter.End();
        Repairer.End();
        lock (_flushGate) return (!_state.IsClosed && FinishAndClose()) || _state.Damage is not null ? TakeCheckpoint() : null;
    }

    /// <summary>
    /// Closes the files and writes nothing, neither what is pending nor an index: for a log that is about to be deleted, or that is not to be used. An index would
    /// cover places that do not read back, and the next start would not see them. The caller has stopped the pump.
    /// </summary>
    public void Discard()
    {
        Rewriter.End();
        Repairer.End();
        lock (_flushGate)
        {
            if (_state.IsClosed) return;
            _writer.GiveUp();
            CloseFiles();
        }
    }

    /// <summary>Lets entries below <paramref name="end"/> go from memory; false when some of them are not written yet.</summary>
    internal bool EvictTailBelow(LogIndex end)
    {
        long bytes;
        bool all;
        lock (_state.Gate)
        {
            bytes = _state.Tail.EvictBelow(LogIndex.Min(end, _state.DiskEnd));
            all = _state.Tail.Count == 0 || _state.Tail[0].Index >= end;
        }

        _services.TailBudget.Release(bytes);
        return all;
    }

    private void ScheduleBackgroundSync()
    {
        if (_writer.BackgroundSyncIsDue) _services.Scheduler.Schedule(_backgroundSync);
    }

    private bool FinishAndClose()
    {
        // Each call takes a bounded part of what is pending.
        while (_writer.Flush()) continue;
        IsClosedDurably = _writer.TryFinish();
        CloseFiles();
        return IsClosedDurably;
    }

    private void CloseFiles()
    {
        long tailBytes;
        lock (_state.Gate)
        {
            _state.IsClosed = true;
            _state.Queue.Clear();
            tailBytes = _state.Tail.TruncateFrom(LogIndex.Zero);
        }

        _services.TailBudget.Release(tailBytes);
        _tailOwner.Close();
        _files.Dispose();
    }

    private static Segment FirstSegment() =>
        new() { FirstIndex = new LogIndex(1), BaseOffset = Offset.Zero, PreviousTerm = Term.Zero, CreatedTimeMs = 0 };

    private static Segment SegmentAfter(LogSnapshot snapshot, long nowMs) => new()
    {
        FirstIndex = snapshot.LastIndex + 1,
        BaseOffset = snapshot.EndOffset,
        PreviousTerm = snapshot.LastTerm,
        CreatedTimeMs = nowMs,
        HasSnapshot = snapshot.LastIndex > LogIndex.Zero,
    };

    private void CheckWritable() =>
        Invariant.Check(!_state.IsClosed && _state.Damage is null);

    /// <summary>Takes back what the flusher has not begun, and has it undo the rest (with the gate held).</summary>
    private void ForgetUnwritten(LogIndex index, Offset endOffset)
    {
        _state.Queue.TruncateFrom(index);
        var lastOnDisk = _state.Queue.LastIndexAfter ?? _writer.WrittenIndex;
        if (lastOnDisk >= index) _state.Queue.Add(new TruncateOperation(index, endOffset, _state.ActiveSegment));
    }

    /// <summary>The last two configurations at or before the end, of which a truncation may need the first.</summary>
    private List<ConfigurationEntry> LastConfigurations(ConfigurationEntry? inForce)
    {
        var known = _state.Configurations;
        if (inForce is null) return known[Math.Max(0, known.Count - 2)..];
        var before = known.FindLast(configuration => configuration.Index < inForce.Index);
        return before is null ? [inForce] : [before, inForce];
    }
}

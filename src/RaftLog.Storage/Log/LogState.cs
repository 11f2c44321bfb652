using RaftLog.Primitives;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The state shared by a log's pump and its flusher. The pump writes the logical part, which includes changes that are
/// not on disk yet. The flusher writes the physical part, which describes the files. Readers read both parts. All
/// access requires the log's lock, <see cref="Gate"/>, except that the pump may read the logical part without it. The
/// methods that change the logical part also queue the disk operations, and return the bytes that they add to or
/// remove from the tail cache.
/// </summary>
/// <remarks>
/// Invariants, with the lock held:
/// <list type="number">
/// <item><c>FirstIndex &lt;= LastIndex + 1</c> and <c>DiskEnd &lt;= LastIndex + 1</c>.</item>
/// <item><c>AckableIndex</c> is below <c>DiskEnd</c>, or is the boundary (<c>FirstIndex - 1</c>).</item>
/// <item>
/// Entries at and after <see cref="DiskEnd"/> are in <see cref="Tail"/>. Below that index, the disk matches the logical
/// log.
/// </item>
/// <item><see cref="Segments"/> are sorted by first index; the last is the active segment.</item>
/// </list>
/// </remarks>
internal sealed class LogState
{
    private long _ackableIndex;

    public Lock Gate { get; } = new();

    public required Segment[] Segments { get; set; }

    public TailCache Tail { get; } = new();

    public OperationQueue Queue { get; } = new();

    public EpochTable Epochs { get; set; } = EpochTable.Empty;

    /// <summary>
    /// The configurations in the log, and the latest ones from before the log start, by ascending index.
    /// </summary>
    public List<ConfigurationEntry> Configurations { get; } = [];

    public LogIndex FirstIndex { get; private set; } = new(1);

    public Term BoundaryTerm { get; private set; }

    public Offset FirstOffset { get; private set; }

    public LogIndex LastIndex { get; private set; }

    public Term LastTerm { get; private set; }

    public Offset EndOffset { get; private set; }

    /// <summary>Entries below this index may be read from disk.</summary>
    public LogIndex DiskEnd { get; set; } = new(1);

    public PageCacheTrimmer PageCache { get; } = new();

    /// <summary>See <see cref="PartitionLog.KeepWritesCached"/>.</summary>
    public bool KeepsWritesCached => !PageCache.IsEnabled;

    /// <summary>Counts truncations, resets and swaps, so that a disk read can detect a concurrent change.</summary>
    public long Rewrites { get; set; }

    /// <summary>While true, the flusher takes nothing from the queue.</summary>
    public bool HoldsWrites { get; set; }

    /// <summary>Counts the truncations and resets that the pump has issued.</summary>
    public long Generation { get; private set; }

    /// <summary>Counts only the resets.</summary>
    public long Resets { get; private set; }

    /// <summary>The first segment to keep after a trim. Earlier segments await deletion.</summary>
    public Segment? TrimTarget { get; set; }

    /// <summary>Sealed segments whose index a reader has rebuilt. The flusher writes the index files.</summary>
    public List<(Segment Segment, SegmentContent Content)> Rebuilt { get; } = [];

    /// <summary>
    /// The durable end of the log; null while synced entries are being dropped, or if nothing was written.
    /// </summary>
    public LogCheckpoint? Synced { get; set; }

    public bool IsClosed { get; private set; }

    public StorageFailedException? Failure { get; set; }

    public LogCorruption? Corruption { get; set; }

    /// <summary>
    /// The last index that may be acknowledged. It is set under the log's lock, and any thread may read it.
    /// </summary>
    public LogIndex AckableIndex
    {
        get => new(Volatile.Read(ref _ackableIndex));
        set => Volatile.Write(ref _ackableIndex, value.Value);
    }

    public Segment ActiveSegment => Segments[^1];

    public bool IsHealthy => !IsClosed && Failure is null && Corruption is null;

    /// <summary>The segment that holds <paramref name="index"/>, or the first one.</summary>
    public static int FindSegment(Segment[] segments, LogIndex index)
    {
        var found = segments.Length - 1;
        while (found > 0 && segments[found].FirstIndex > index)
            found--;
        return found;
    }

    /// <summary>
    /// The segment to begin looking for <paramref name="offset"/> in: the last that starts at or before it.
    /// </summary>
    public static int FindSegment(Segment[] segments, Offset offset)
    {
        var found = segments.Length - 1;
        while (found > 0 && segments[found].BaseOffset > offset)
            found--;
        return found;
    }

    /// <summary>
    /// Returns a segment's written length with the next index and offset, or null if the segment was removed. The
    /// caller must hold the log's lock.
    /// </summary>
    public SparseRow? EndOf(Segment segment)
    {
        var at = Array.IndexOf(Segments, segment);
        if (at < 0)
            return null;
        if (at + 1 < Segments.Length && Segments[at + 1] is var next && next.FirstIndex <= DiskEnd)
            return new SparseRow(next.FirstIndex, next.BaseOffset, segment.WrittenBytes, next.ChainSeed);
        var pending = Tail.FindIndex(DiskEnd);
        var endOffset = pending >= 0 && pending < Tail.Count ? Tail[pending].BaseOffset : EndOffset;
        return new SparseRow(DiskEnd, endOffset, segment.WrittenBytes, 0);
    }

    /// <summary>
    /// Returns the array position of a merge's first source segment, or -1 if any source was removed or is no longer
    /// closed. The caller must hold the log's lock.
    /// </summary>
    public int PositionOf(ISegmentReplacement merge)
    {
        var at = Array.IndexOf(Segments, merge.Sources[0]);
        return IsHealthy && at >= 0 && Array.IndexOf(Segments, merge.Next, at) == at + merge.Sources.Count ? at : -1;
    }

    /// <summary>Continues a recovered log, whose last segment has this content.</summary>
    public void Restore(SegmentContent content, EpochTable epochs, List<ConfigurationEntry> configurations)
    {
        StartAt(Segments[0]);
        (LastIndex, EndOffset) = (content.LastIndex, content.EndOffset);
        LastTerm = LastIndex == FirstIndex - 1 ? BoundaryTerm : content.LastTerm;
        Epochs = epochs;
        Configurations.AddRange(configurations);
        DiskEnd = LastIndex + 1;
        AckableIndex = LastIndex;
    }

    public void StartAt(Segment first) =>
        (FirstIndex, FirstOffset, BoundaryTerm) = (first.FirstIndex, first.BaseOffset, first.PreviousTerm);

    public Term TermAt(LogIndex index)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(index, FirstIndex - 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(index, LastIndex);
        return index == FirstIndex - 1 ? BoundaryTerm : Epochs.TermAt(index);
    }

    /// <summary>Returns a snapshot at the last index, without configurations.</summary>
    public LogSnapshot Describe(ReadOnlyMemory<byte> state) =>
        new()
        {
            LastIndex = LastIndex,
            LastTerm = LastTerm,
            EndOffset = EndOffset,
            Epochs = Epochs,
            State = state,
        };

    /// <summary>Returns the last two configurations, because a truncation may revert to the earlier one.</summary>
    public List<ConfigurationEntry> LastConfigurations(ConfigurationEntry? current)
    {
        if (current is null)
            return Configurations[Math.Max(0, Configurations.Count - 2)..];
        var before = Configurations.FindLast(configuration => configuration.Index < current.Index);
        return before is null ? [current] : [before, current];
    }

    public long Append(ReadOnlySpan<LogEntry> entries)
    {
        CheckWritable();
        var tailBytes = 0L;
        foreach (ref readonly var entry in entries)
        {
            CheckContinues(entry);
            TrackAppend(entry);
            Tail.Add(entry);
            tailBytes += TailCache.ChargeOf(entry);
        }

        Queue.Append(entries);
        return tailBytes;
    }

    public void Roll(LogSnapshot? snapshot, long nowMs)
    {
        CheckWritable();
        Invariant.Check(LastIndex >= ActiveSegment.FirstIndex);
        var next = NextSegment(nowMs, hasSnapshot: snapshot is not null);
        Segments = [.. Segments, next];
        Queue.Add(new RollOperation(next, snapshot));
    }

    public long TruncateFrom(LogIndex index, Offset endOffset, LogIndex writtenIndex)
    {
        CheckWritable();
        Invariant.Check(index >= FirstIndex);
        var tailBytes = Tail.TruncateFrom(index);
        Segments = Segments[..(FindSegment(Segments, index) + 1)];
        Epochs = Epochs.TruncatedFrom(index);
        Configurations.RemoveAll(configuration => configuration.Index >= index);
        (LastIndex, EndOffset) = (index - 1, endOffset);
        LastTerm = TermAt(index - 1);
        Rewrites++;
        Generation++;

        // Queued writes are cancelled. Only entries that the flusher has already taken need a truncation on disk.
        Queue.TruncateFrom(index);
        if ((Queue.LastIndexAfter ?? writtenIndex) >= index)
            Queue.Add(new TruncateOperation(index, endOffset, ActiveSegment));
        DiskEnd = LogIndex.Min(DiskEnd, index);
        AckableIndex = LogIndex.Min(AckableIndex, index - 1);
        return tailBytes;
    }

    /// <summary>Returns null, and changes nothing, unless a later segment with a snapshot starts there.</summary>
    public long? TrimTo(LogIndex firstIndex)
    {
        CheckWritable();
        var at = Array.FindIndex(Segments, segment => segment.FirstIndex == firstIndex);
        if (firstIndex <= FirstIndex || at <= 0 || !Segments[at].HasSnapshot)
            return null;
        Segments = Segments[at..];
        StartAt(TrimTarget = Segments[0]);
        Epochs = Epochs.TrimmedTo(firstIndex - 1);
        return Tail.EvictBelow(LogIndex.Min(firstIndex, DiskEnd));
    }

    public long ResetTo(LogSnapshot snapshot, long nowMs)
    {
        Invariant.Check(!IsClosed && Failure is null && snapshot.Epochs.LastTerm == snapshot.LastTerm);
        var tailBytes = Tail.TruncateFrom(LogIndex.Zero);
        Queue.Clear();
        (LastIndex, EndOffset, LastTerm) = (snapshot.LastIndex, snapshot.EndOffset, snapshot.LastTerm);
        var next = NextSegment(nowMs, hasSnapshot: LastIndex > LogIndex.Zero);
        Segments = [next];
        StartAt(next);
        Rebuilt.Clear();
        Epochs = snapshot.Epochs.TrimmedTo(LastIndex);
        Configurations.Clear();
        Configurations.AddRange(snapshot.Configurations);
        DiskEnd = FirstIndex;
        AckableIndex = LogIndex.Zero;
        TrimTarget = null;
        Corruption = null;
        Resets++;
        Rewrites++;
        Generation++;
        Queue.Add(new ResetOperation(next, snapshot));
        return tailBytes;
    }

    public long Close()
    {
        IsClosed = true;
        Queue.Clear();
        return Tail.TruncateFrom(LogIndex.Zero);
    }

    private Segment NextSegment(long nowMs, bool hasSnapshot) =>
        new()
        {
            FirstIndex = LastIndex + 1,
            BaseOffset = EndOffset,
            PreviousTerm = LastTerm,
            CreatedTimeMs = nowMs,
            HasSnapshot = hasSnapshot,
        };

    private void CheckWritable() => Invariant.Check(!IsClosed && Corruption is null);

    private void CheckContinues(in LogEntry entry)
    {
        Invariant.Check(entry.Index == LastIndex + 1);
        Invariant.Check(entry.BaseOffset == EndOffset);
        Invariant.Check(entry.Term >= LastTerm);
        Invariant.Check(entry.IndexSpan >= 1 && entry.RecordSpan >= 0);
        if (entry.Kind == EntryKind.Data)
            Invariant.Check(BatchFields.MatchesEntry(entry, entry.PayloadSpan));
        else
            Invariant.Check(
                entry.Kind == EntryKind.Gap
                    || (entry.RecordSpan == 0 && entry.Kind is > EntryKind.Data and < EntryKind.Gap)
            );
    }

    private void TrackAppend(in LogEntry entry)
    {
        if (entry.Term > LastTerm)
            Epochs = Epochs.With(entry.Term, entry.Index, entry.BaseOffset);
        (LastIndex, EndOffset, LastTerm) = (entry.LastIndex, entry.EndOffset, entry.Term);
        if (entry.Kind == EntryKind.Configuration)
            Configurations.Add(new ConfigurationEntry(entry.Index, entry.PayloadSpan.ToArray()));
        var active = ActiveSegment;
        if (active.CreatedTimeMs == 0)
            active.CreatedTimeMs = entry.AppendTimeMs;
        active.TrackAppend(entry);
    }
}

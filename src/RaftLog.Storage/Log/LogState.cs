using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The state shared by a log's pump and its flusher. The pump writes the logical part, which includes changes that are
/// not on disk yet. The flusher writes the physical part, which describes the files. Readers read both parts. All
/// access requires the log's lock, <see cref="Gate"/>, except that the pump may read the logical part without it.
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

    public LogIndex FirstIndex { get; set; } = new(1);

    public Term BoundaryTerm { get; set; }

    public Offset FirstOffset { get; set; }

    public LogIndex LastIndex { get; set; }

    public Term LastTerm { get; set; }

    public Offset EndOffset { get; set; }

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
    public long Generation { get; set; }

    /// <summary>Counts only the resets.</summary>
    public long Resets { get; set; }

    /// <summary>The first segment to keep after a trim. Earlier segments await deletion.</summary>
    public Segment? TrimTarget { get; set; }

    /// <summary>Sealed segments whose index a reader has rebuilt. The flusher writes the index files.</summary>
    public List<(Segment Segment, SegmentContent Content)> Rebuilt { get; } = [];

    /// <summary>
    /// The durable end of the log; null while synced entries are being dropped, or if nothing was written.
    /// </summary>
    public LogCheckpoint? Synced { get; set; }

    public bool IsClosed { get; set; }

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

    /// <summary>
    /// Adds <paramref name="entry"/> at the logical end. Returns the bytes to charge to the tail cache. The caller must
    /// hold the log's lock.
    /// </summary>
    public long Append(in LogEntry entry)
    {
        CheckContinues(entry);
        TrackAppend(entry);
        Tail.Add(entry);
        return TailCache.ChargeOf(entry);
    }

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

    /// <summary>
    /// Moves the logical end of the log past <paramref name="entry"/>. The caller must hold the log's lock.
    /// </summary>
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

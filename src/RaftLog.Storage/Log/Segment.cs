using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>
/// One segment of a log. Mutable members are guarded by the log's lock, except those marked "writer only", which only
/// the flushing thread accesses.
/// </summary>
internal sealed class Segment
{
    private long _writtenBytes;

    public required LogIndex FirstIndex { get; init; }

    public required Offset BaseOffset { get; init; }

    public required Term PreviousTerm { get; init; }

    public required long CreatedTimeMs { get; set; }

    /// <summary>
    /// True if the segment header is corrupt. Only the index file or the first entry can then supply the chain seed.
    /// </summary>
    public bool HasLostHeader { get; init; }

    /// <summary>True if compaction or a repair wrote this segment to replace others.</summary>
    public bool IsRewritten { get; init; }

    /// <summary>
    /// True once the segment's file is durable, which implies that the whole previous segment is durable.
    /// </summary>
    public bool IsOnDisk => WrittenBytes > 0;

    /// <summary>
    /// False for the first segment of a log, for one that was begun without a snapshot, and for one whose snapshot file
    /// was lost.
    /// </summary>
    public bool HasSnapshot { get; set; }

    /// <summary>The size of the snapshot file; null until <see cref="SegmentUsage"/> has measured it.</summary>
    public long? SnapshotBytes { get; set; }

    /// <summary>
    /// The size including pending writes. Inexact after a truncation, until the writer has applied it.
    /// </summary>
    public long LogicalBytes { get; set; } = SegmentHeader.Length;

    public long MaxTimestampMs { get; set; } = -1;

    public long LastAppendTimeMs { get; set; } = -1;

    /// <summary>
    /// The largest record timestamp of its first batch, -1 when its records have none; null while there is no batch.
    /// </summary>
    public long? FirstTimestampMs { get; set; }

    /// <summary>
    /// The append time of the last batch whose records have no timestamps; -1 if there is none or it is unknown.
    /// </summary>
    public long LastUntimedMs { get; set; } = -1;

    /// <summary>The in-memory sparse index of the active segment; null if lookups must use the index file.</summary>
    public SparseIndex? Index { get; set; }

    /// <summary>
    /// Sampled index rows of a rewritten segment, kept in memory for size estimates. The average entry size is
    /// unreliable in such a segment, because one gap entry can stand for many removed entries.
    /// </summary>
    public SparseRow[] IndexSamples { get; set; } = [];

    /// <summary>
    /// The seed of the segment's CRC chain, used for the first entry. It is known once the file exists.
    /// </summary>
    public uint ChainSeed { get; set; }

    /// <summary>Bytes written to the file system. Other threads may safely read below this position.</summary>
    public long WrittenBytes
    {
        get => Volatile.Read(ref _writtenBytes);
        set => Volatile.Write(ref _writtenBytes, value);
    }

    /// <summary>
    /// An upper bound on the file length, including the preallocated zeros after the entries (writer only).
    /// </summary>
    public long FileBytes { get; set; }

    /// <summary>True if the segment has an index file, which a truncation must delete first (writer only).</summary>
    public bool HasIndexFile { get; set; }

    /// <summary>A segment of which only the first index is known. With index 1, it is the start of a new log.</summary>
    public static Segment StartingAt(LogIndex first) =>
        new()
        {
            FirstIndex = first,
            BaseOffset = Offset.Zero,
            PreviousTerm = Term.Zero,
            CreatedTimeMs = 0,
        };

    /// <summary>Updates the size and the timestamps for an appended entry.</summary>
    public void TrackAppend(in LogEntry entry)
    {
        LogicalBytes += EntryHeader.Length + entry.PayloadLength;
        LastAppendTimeMs = entry.AppendTimeMs;
        if (entry.Kind != EntryKind.Data)
            return;
        var timestampMs = BatchFields.MaxTimestamp(entry.PayloadSpan);
        FirstTimestampMs ??= timestampMs;
        MaxTimestampMs = Math.Max(MaxTimestampMs, timestampMs);
        if (timestampMs < 0)
            LastUntimedMs = entry.AppendTimeMs;
    }

    public void CopyTimestamps(SegmentContent content) =>
        (MaxTimestampMs, LastAppendTimeMs, LastUntimedMs) = (
            content.MaxTimestampMs,
            content.LastAppendTimeMs,
            content.LastUntimedMs
        );

    /// <summary>
    /// Returns the time from which retention measures the segment's age: its newest record timestamp, or -1 if unknown.
    /// A record without a timestamp uses its append time. Segments from older releases lack that time, and use the last
    /// entry's append time or else the next segment's creation time.
    /// </summary>
    /// <param name="nextCreatedMs">
    /// A later segment's creation time, which caps append times from a clock that ran ahead;
    /// <see cref="long.MaxValue"/> for the last segment.
    /// </param>
    public long NewestTimeMs(long nextCreatedMs)
    {
        if (LastUntimedMs <= 0 && MaxTimestampMs >= 0)
            return MaxTimestampMs;
        var writtenMs = LastUntimedMs > 0 ? LastUntimedMs : LastAppendTimeMs;
        if (writtenMs <= 0 || writtenMs > nextCreatedMs)
            writtenMs = nextCreatedMs;
        return writtenMs == long.MaxValue ? MaxTimestampMs : Math.Max(MaxTimestampMs, writtenMs);
    }

    /// <summary>The position of the first entry.</summary>
    public SparseRow Start => new(FirstIndex, BaseOffset, SegmentHeader.Length, ChainSeed);
}

using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>
/// One segment of a log. What changes is guarded by the log's lock, except what is marked as the writer's own: only the flusher that
/// writes the segment touches that.
/// </summary>
internal sealed class Segment
{
    private long _writtenBytes;

    public required LogIndex FirstIndex { get; init; }

    public required Offset BaseOffset { get; init; }

    public required Term PreviousTerm { get; init; }

    public required long CreatedTimeMs { get; set; }

    /// <summary>True when the file's header does not read back: then only the index file, or the first entry, says what the entries are chained to.</summary>
    public bool HasLostHeader { get; init; }

    /// <summary>True if compaction or a repair has written it in the place of others.</summary>
    public bool IsRewritten { get; init; }

    /// <summary>True once its file is durable, and so all of the segment before it.</summary>
    public bool IsOnDisk => WrittenBytes > 0;

    /// <summary>False for the first segment of a log, for one that was begun without a snapshot, and for one whose snapshot file was lost.</summary>
    public bool HasSnapshot { get; set; }

    /// <summary>Size with what is pending; exact but after a truncation, until the writer has found the place.</summary>
    public long LogicalBytes { get; set; } = SegmentHeader.Length;

    public long MaxTimestampMs { get; set; } = -1;

    public long LastAppendTimeMs { get; set; } = -1;

    /// <summary>The largest record timestamp of its first batch, -1 when its records have none; null while there is no batch.</summary>
    public long? FirstTimestampMs { get; set; }

    /// <summary>The append time of its last batch whose records have no timestamps; -1 when there is none, or none is known of.</summary>
    public long LastUntimedMs { get; set; } = -1;

    /// <summary>The sparse index while the segment is written; null when it has to be looked up in the file.</summary>
    public SparseIndex? Index { get; set; }

    /// <summary>Of a rewritten segment, some rows of its index that stay in memory: with gaps, its average says little about any part of it.</summary>
    public SparseRow[] Landmarks { get; set; } = [];

    /// <summary>The seed of the first entry's chain; known once the file exists.</summary>
    public uint ChainSeed { get; set; }

    /// <summary>Bytes handed to the file system. Readers on other threads may trust everything below it.</summary>
    public long WrittenBytes
    {
        get => Volatile.Read(ref _writtenBytes);
        set => Volatile.Write(ref _writtenBytes, value);
    }

    /// <summary>How long the file may be: behind the entries lies room for the next ones, in zeros (the writer's own).</summary>
    public long FileBytes { get; set; }

    /// <summary>True when an index file of the segment exists, which a truncation must remove first (the writer's own).</summary>
    public bool HasIndexFile { get; set; }

    /// <summary>Counts an entry that follows what is in the segment.</summary>
    public void Note(in LogEntry entry)
    {
        LogicalBytes += EntryHeader.Length + entry.PayloadLength;
        LastAppendTimeMs = entry.AppendTimeMs;
        if (entry.Kind != EntryKind.Data) return;
        var timestampMs = BatchFields.MaxTimestamp(entry.PayloadSpan);
        FirstTimestampMs ??= timestampMs;
        MaxTimestampMs = Math.Max(MaxTimestampMs, timestampMs);
        if (timestampMs < 0) LastUntimedMs = entry.AppendTimeMs;
    }

    /// <summary>Takes over the times of what it is found to hold.</summary>
    public void TakeTimes(SegmentContent content) =>
        (MaxTimestampMs, LastAppendTimeMs, LastUntimedMs) = (content.MaxTimestampMs, content.LastAppendTimeMs, content.LastUntimedMs);

    /// <summary>
    /// What the segment's age is counted from: its newest record, where one without a timestamp is as old as its being written; -1 when that is
    /// not known. Segments of releases that did not note when such records came have the time of the last entry, or at worst of the next segment.
    /// </summary>
    /// <param name="nextCreatedMs">
    /// When a later segment was begun, so that this one had been written, whatever a clock said that ran ahead; <see cref="long.MaxValue"/> for the last.
    /// </param>
    public long NewestTimeMs(long nextCreatedMs)
    {
        if (LastUntimedMs <= 0 && MaxTimestampMs >= 0) return MaxTimestampMs;
        var writtenMs = LastUntimedMs > 0 ? LastUntimedMs : LastAppendTimeMs;
        if (writtenMs <= 0 || writtenMs > nextCreatedMs) writtenMs = nextCreatedMs;
        return writtenMs == long.MaxValue ? MaxTimestampMs : Math.Max(MaxTimestampMs, writtenMs);
    }

    /// <summary>Where reading from the beginning starts.</summary>
    public SparseRow Start => new(FirstIndex, BaseOffset, SegmentHeader.Length, ChainSeed);
}

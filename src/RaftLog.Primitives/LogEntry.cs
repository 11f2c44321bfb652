namespace RaftLog.Primitives;

/// <summary>
/// One Raft entry: its index, offset and payload. Has the header fields of the disk and wire formats, except the
/// replica-local fields (synced index, chained CRC).
/// </summary>
/// <remarks>
/// Invariants between consecutive entries, checked on append and on recovery:
/// <list type="number">
/// <item><c>next.Index = this.Index + this.IndexSpan</c></item>
/// <item><c>next.BaseOffset = this.BaseOffset + this.RecordSpan</c></item>
/// <item><c>next.Term >= this.Term</c></item>
/// </list>
/// The struct does not own its payload. Code that retains an entry must add a reference
/// (<see cref="Primitives.Payload"/>).
/// </remarks>
public readonly record struct LogEntry
{
    /// <summary>The payload type.</summary>
    public required EntryKind Kind { get; init; }

    /// <summary>The first index this entry occupies.</summary>
    public required LogIndex Index { get; init; }

    /// <summary>The term of the leader that appended it.</summary>
    public required Term Term { get; init; }

    /// <summary>
    /// The offset of the entry's first record. For an entry without records, the next offset to be assigned.
    /// </summary>
    public required Offset BaseOffset { get; init; }

    /// <summary>The number of indexes that the entry occupies: 1, except for a gap.</summary>
    public int IndexSpan { get; init; } = 1;

    /// <summary>
    /// The number of offsets that the entry occupies: last offset delta + 1 for data, any number for a gap, otherwise
    /// 0.
    /// </summary>
    public long RecordSpan { get; init; }

    /// <summary>
    /// The leader's wall clock at append, in ms since the Unix epoch. Replicated, so that all replicas agree on expiry.
    /// </summary>
    public long AppendTimeMs { get; init; }

    /// <summary>The bytes; null for an empty payload.</summary>
    public Payload? Payload { get; init; }

    /// <summary>Creates an entry of span 1.</summary>
    public LogEntry() { }

    /// <summary>The last index it occupies (inclusive).</summary>
    public LogIndex LastIndex => Index + (IndexSpan - 1);

    /// <summary>The offset after its last record (exclusive end).</summary>
    public Offset EndOffset => BaseOffset + RecordSpan;

    /// <summary>Length of the payload in bytes.</summary>
    public int PayloadLength => Payload?.Length ?? 0;

    /// <summary>The payload's bytes.</summary>
    public ReadOnlySpan<byte> PayloadSpan => Payload is null ? default : Payload.Span;
}

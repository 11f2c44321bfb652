using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <content>Reading: from memory without blocking, from the segment files on threads that may block.</content>
public sealed partial class PartitionLog
{
    /// <summary>
    /// Borrows whole batches from memory: from the one that holds <paramref name="from"/> on, none that ends after
    /// <paramref name="endExclusive"/>. Where compaction has left no record, one empty batch leads to the end. Any thread; never blocks.
    /// </summary>
    /// <param name="from">The first offset wanted.</param>
    /// <param name="endExclusive">The high watermark or last stable offset.</param>
    /// <param name="bytesMax">Bound on the batches' bytes.</param>
    /// <param name="atLeastOne">Return the first batch even if it is larger (KIP-74).</param>
    /// <param name="into">Empty; receives the batches.</param>
    public LogReadStatus TryReadTail(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into)
    {
        Invariant.Check(into.Batches.Count == 0);
        lock (_state.Gate) return TailReader.ReadBatches(_state, from, endExclusive, bytesMax, atLeastOne, into);
    }

    /// <summary>As <see cref="TryReadTail"/>, from the segment files: what has been written. Any thread but the pump; blocks.</summary>
    /// <exception cref="LogCorruptException">The first batch wanted does not read back as written.</exception>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public LogReadStatus Read(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into) =>
        _reader.ReadBatches(from, endExclusive, bytesMax, atLeastOne, into);

    /// <summary>
    /// Borrows entries from memory, from the one that occupies <paramref name="from"/> up to <paramref name="last"/>: at least one, then as many
    /// as fit <paramref name="bytesMax"/>. Any thread; never blocks.
    /// </summary>
    public LogReadStatus TryReadTailEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        Invariant.Check(into.Entries.Count == 0);
        lock (_state.Gate) return TailReader.ReadEntries(_state, from, last, bytesMax, into);
    }

    /// <summary>As <see cref="TryReadTailEntries"/>, and from disk when memory does not go back that far. Any thread; may block.</summary>
    /// <exception cref="LogCorruptException">The first entry wanted does not read back as written.</exception>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public LogReadStatus ReadEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        var status = TryReadTailEntries(from, last, bytesMax, into);
        return status == LogReadStatus.NotInMemory ? _reader.ReadEntries(from, last, bytesMax, into) : status;
    }

    /// <summary>Visits every entry from <paramref name="from"/> to the end in order, to rebuild state from. Blocks.</summary>
    /// <param name="from">The first index.</param>
    /// <param name="visitor">Sees each entry.</param>
    /// <param name="damageMet">Told what is passed over because it does not read back; null to refuse that.</param>
    /// <returns>The index after the last one visited.</returns>
    /// <exception cref="LogCorruptException">Bytes do not read back as written, and nobody was to be told.</exception>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public LogIndex Replay(LogIndex from, EntryVisitor visitor, Action<LogDamage>? damageMet = null)
    {
        var last = LastIndex;
        var next = _reader.Replay(LogIndex.Max(from, FirstIndex), last, visitor, damageMet);
        using var lease = new EntryLease();
        while (next <= last && TryReadTailEntries(next, last, SegmentScan.ScanBytes, lease) == LogReadStatus.Hit)
        {
            foreach (var entry in lease.Entries) visitor(entry, entry.PayloadSpan);
            next = lease.Entries[^1].LastIndex + 1;
            lease.Dispose();
        }

        return next;
    }

    /// <summary>
    /// The first batch that ends at or before <paramref name="endExclusive"/> and may hold a record at or after
    /// <paramref name="timestampMs"/>; null when there is none. Any thread but the pump; may block.
    /// </summary>
    /// <exception cref="LogCorruptException">The log is refused as a whole. What does not read back of another one is passed over.</exception>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public TimestampCandidate? FindOffsetByTime(long timestampMs, Offset endExclusive)
    {
        if (_reader.FindTimestamp(timestampMs, endExclusive) is { } onDisk) return onDisk;
        lock (_state.Gate) return TailReader.FindTimestamp(_state, timestampMs, endExclusive);
    }

    /// <summary>The snapshot a segment begins behind, for InstallSnapshot; null when there is none or it does not read back. Blocks.</summary>
    /// <param name="firstIndex">The segment's first index, as in <see cref="SegmentBoundaries"/>.</param>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public LogSnapshot? ReadSnapshot(LogIndex firstIndex) => _reader.ReadSnapshot(firstIndex, Group);
}

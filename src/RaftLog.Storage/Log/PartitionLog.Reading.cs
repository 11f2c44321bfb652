using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <content>Reading: from memory without blocking, from the segment files on threads that may block.</content>
public sealed partial class PartitionLog
{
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
    /// <exception cref="LogCorruptException">
    /// The whole log is marked corrupt. Otherwise corrupt ranges are skipped.
    /// </exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public TimestampCandidate? FindOffsetByTime(long timestampMs, Offset endExclusive)
    {
        if (_reader.FindTimestamp(timestampMs, endExclusive) is { } onDisk)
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
}

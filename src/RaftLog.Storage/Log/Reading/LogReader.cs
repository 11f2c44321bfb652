using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Reads the segment files on any thread, concurrently with the pump and the flusher. A read uses a view of the log
/// taken at its start. If a truncation, reset, trim or swap invalidates that view, the read restarts.
/// </summary>
internal sealed class LogReader(LogState state, SegmentFiles files, LiveOptions options, PayloadPool pool)
{
    private const int SmallestReadBytes = 64 << 10;
    private const int LargestReadBytes = 128 << 10;

    private readonly SegmentLookup _lookup = new(state, files, options, pool);
    private readonly CorruptRangeFinder _rangeFinder = new(files, pool);

    /// <summary>
    /// The position at which the last scan stopped, so that the next scan can resume there. In a large segment, the
    /// nearest sparse index row may be more bytes away than one scan reads.
    /// </summary>
    private (long Rewrites, SparseRow Row) _scanned;

    // Created by the first consumer that reads from the disk.
    private ResumePoints? _resumePoints;

    /// <summary>Called for each entry and each corrupt range.</summary>
    /// <param name="reader">Positioned at the entry. Must not be used for a corrupt range.</param>
    /// <param name="corruption">The corrupt range; null for an intact entry.</param>
    /// <returns>False to stop before this entry or range.</returns>
    private delegate bool Visit(SegmentReader reader, LogCorruption? corruption);

    /// <summary>
    /// True to read intact entries even if the whole log is marked corrupt, and to visit a segment that cannot be
    /// opened as one corrupt range. Other readers fail at such a segment, because its records may be intact.
    /// </summary>
    public bool ReadsCorruptLog { get; init; }

    /// <inheritdoc cref="PartitionLog.OnUnopenableSegment"/>
    public Action<LogCorruption>? OnUnopenableSegment { get; set; }

    /// <summary>See <see cref="PartitionLog.Read"/>.</summary>
    public LogReadStatus ReadBatches(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into)
    {
        Invariant.Check(into.Batches.Count == 0);
        while (true)
        {
            var view = TakeView();
            if (from < view.FirstOffset)
                return LogReadStatus.BelowStart;
            var remainingBytes = (long)bytesMax;
            var wantOne = atLeastOne;
            var empty = new EmptyRange(from, endExclusive);
            SparseRow? end = null;
            var finished = TryWalk(
                view,
                segment => _resumePoints?.Find(view.Rewrites, segment, from) ?? _lookup.Floor(segment, from),
                LogState.FindSegment(view.Segments, from),
                BufferFor(bytesMax),
                (reader, corruption) =>
                {
                    if (corruption is not null)
                    {
                        if (corruption.EndOffset <= from || !corruption.HidesRecords)
                            return true;
                        if (corruption.Offset >= endExclusive || into.Batches.Count > 0)
                            return false;
                        throw new LogCorruptException(corruption);
                    }

                    var header = reader.Header;
                    if (header.EndOffset <= from || header.RecordSpan == 0)
                        return true;
                    if (header.Kind == EntryKind.Gap)
                        empty.Skip(header.BaseOffset, header.EndOffset, header.Term);
                    if (header.EndOffset > endExclusive)
                        return false;
                    if (header.Kind != EntryKind.Data)
                        return true;
                    empty.Clear();
                    if (header.PayloadLength > remainingBytes && !wantOne)
                        return false;
                    Load(reader, options.Current.VerifyBatchCrcOnRead);
                    if (BatchFields.IsEmpty(reader.PayloadSpan))
                    {
                        empty.Skip(header.BaseOffset, header.EndOffset, header.Term);
                        return true;
                    }

                    into.Add(reader.PayloadMemory, reader.Buffer, header.BaseOffset, header.EndOffset);
                    (remainingBytes, wantOne, end) = (remainingBytes - header.PayloadLength, false, reader.Following);
                    return remainingBytes > 0;
                }
            );
            if (finished && end is { } row)
                (_resumePoints ??= new()).Add(view.Rewrites, row);
            if (finished)
                return empty.CompleteRead(into, bytesMax, atLeastOne);
            into.Dispose();
        }
    }

    /// <summary>The disk part of <see cref="PartitionLog.ReadEntries"/>.</summary>
    public LogReadStatus ReadEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        Invariant.Check(into.Entries.Count == 0);
        while (true)
        {
            var view = TakeView();
            if (from < view.FirstIndex)
                return LogReadStatus.BelowStart;
            var remainingBytes = bytesMax;
            var finished = TryWalk(
                view,
                segment => _lookup.Floor(segment, from),
                LogState.FindSegment(view.Segments, from),
                BufferFor(bytesMax),
                (reader, corruption) =>
                {
                    if (corruption is not null)
                    {
                        if (corruption.NextIndex <= from)
                            return true;
                        if (corruption.Index > last || into.Entries.Count > 0)
                            return false;
                        throw new LogCorruptException(corruption);
                    }

                    var header = reader.Header;
                    if (header.LastIndex < from)
                        return true;
                    if (header.Index > last || (header.PayloadLength > remainingBytes && into.Entries.Count > 0))
                        return false;
                    Load(reader, checkCrc: true);
                    into.AddOwned(header.ToEntry(header.PayloadLength == 0 ? null : pool.Copy(reader.PayloadSpan)));
                    remainingBytes -= header.PayloadLength;
                    return remainingBytes > 0;
                }
            );
            if (finished)
                return into.Entries.Count > 0 ? LogReadStatus.Hit : LogReadStatus.Empty;
            into.Dispose();
        }
    }

    /// <summary>
    /// Visits the entries on disk, starting at <paramref name="from"/>. Returns the index after the last visited entry.
    /// </summary>
    /// <param name="from">The first index wanted.</param>
    /// <param name="last">The last index wanted.</param>
    /// <param name="visitor">Called for each entry.</param>
    /// <param name="onCorruption">Called for each skipped corrupt range. If null, corruption throws.</param>
    public LogIndex Replay(LogIndex from, LogIndex last, EntryVisitor visitor, Action<LogCorruption>? onCorruption)
    {
        var next = from;
        while (true)
        {
            var view = TakeView();
            var finished = TryWalk(
                view,
                segment => _lookup.Floor(segment, next),
                LogState.FindSegment(view.Segments, next),
                LargestReadBytes,
                (reader, corruption) =>
                {
                    if (corruption is not null)
                    {
                        if (corruption.NextIndex <= next)
                            return true;
                        if (corruption.Index > last)
                            return false;
                        if (onCorruption is null)
                            throw new LogCorruptException(corruption);
                        onCorruption(corruption);
                        next = corruption.NextIndex;
                        return true;
                    }

                    if (reader.Header.LastIndex < next)
                        return true;
                    if (reader.Header.Index > last)
                        return false;
                    Load(reader, checkCrc: true);
                    visitor(reader.Header.ToEntry(null), reader.PayloadSpan);
                    next = reader.Header.NextIndex;
                    return true;
                }
            );
            if (finished)
                return next;
        }
    }

    /// <summary>See <see cref="LogRewriter.Scan"/>; for one thread at a time.</summary>
    public LogIndex Scan(
        LogIndex from,
        LogIndex end,
        long bytesMax,
        EntryScanner scanner,
        Func<LogCorruption, bool>? skips = null
    )
    {
        var (next, bytes, hasStopped) = (from, 0L, false);
        while (true)
        {
            var view = TakeView();
            var resumes = _scanned.Rewrites == view.Rewrites && _scanned.Row.Index == next && next >= view.FirstIndex;
            var finished = TryWalk(
                view,
                segment => resumes ? _scanned.Row : _lookup.Floor(segment, next),
                LogState.FindSegment(view.Segments, next),
                LargestReadBytes,
                (reader, corruption) =>
                {
                    if (corruption?.NextIndex > next && corruption.Index < end)
                    {
                        hasStopped = !(skips ?? throw new LogCorruptException(corruption))(corruption);
                        if (!hasStopped)
                            next = corruption.NextIndex;
                        return !hasStopped;
                    }

                    if (corruption is not null)
                        return corruption.Index < end;
                    if (reader.Header.LastIndex < next)
                        return true;
                    if (reader.Header.Index >= end)
                        return false;
                    Load(reader, checkCrc: true);
                    _scanned = (view.Rewrites, reader.Row);
                    hasStopped =
                        (bytes > 0 && bytes >= bytesMax) || !scanner(reader.Header.ToEntry(null), reader.PayloadSpan);
                    if (hasStopped)
                        return false;
                    bytes += reader.Header.EntryLength;
                    next = reader.Header.NextIndex;
                    return true;
                }
            );
            if (hasStopped)
                return next;
            if (finished)
                return end;
        }
    }

    /// <summary>The disk part of <see cref="PartitionLog.FindOffsetByTime"/>.</summary>
    public TimestampCandidate? FindTimestamp(long timestampMs, Offset endExclusive, Action<LogCorruption>? beforeSkip)
    {
        while (true)
        {
            var view = TakeView();
            TimestampCandidate? found = null;
            int first;
            lock (state.Gate)
                first = Array.FindIndex(view.Segments, segment => segment.MaxTimestampMs >= timestampMs);
            if (first < 0)
                return null;
            var finished = TryWalk(
                view,
                segment => _lookup.FloorTime(segment, timestampMs),
                first,
                SmallestReadBytes,
                (reader, corruption) =>
                {
                    if (corruption is not null)
                    {
                        beforeSkip?.Invoke(corruption);
                        return true;
                    }

                    var header = reader.Header;
                    if (header.Kind != EntryKind.Data)
                        return true;
                    if (header.EndOffset > endExclusive)
                        return false;
                    // The timestamp decides whether the batch is skipped, so it must be intact.
                    Load(reader, checkCrc: true);
                    var max = BatchFields.MaxTimestamp(reader.PayloadSpan);
                    if (max < timestampMs || BatchFields.IsEmpty(reader.PayloadSpan))
                        return true;
                    found = new TimestampCandidate(header.BaseOffset, max);
                    return false;
                }
            );
            if (finished)
                return found;
        }
    }

    /// <summary>See <see cref="PartitionLog.ReadSnapshot"/>.</summary>
    public LogSnapshot? ReadSnapshot(LogIndex firstIndex, RaftGroupId group)
    {
        var path = files.PathOf(firstIndex, SegmentNames.SnapshotSuffix);
        try
        {
            var snapshot = WholeFile.TryRead(files.Disk, path) is { } bytes
                ? LogSnapshot.TryDecode(bytes, group, out _)
                : null;
            return snapshot?.LastIndex == firstIndex - 1 ? snapshot : null;
        }
        catch (DiskException exception)
        {
            throw new StorageFailedException(path, "a snapshot cannot be read", exception);
        }
    }

    private static int BufferFor(long bytesMax) =>
        (int)Math.Clamp(bytesMax + SmallestReadBytes, SmallestReadBytes, LargestReadBytes);

    private static void Load(SegmentReader reader, bool checkCrc)
    {
        if (!reader.LoadPayload(checkCrc))
            throw new BadEntryFoundException();
    }

    private View TakeView()
    {
        lock (state.Gate)
        {
            if (!ReadsCorruptLog && state.Corruption is { } corruption)
                throw new LogCorruptException(corruption);
            return new View(state.Segments, state.FirstIndex, state.FirstOffset, state.DiskEnd, state.Rewrites);
        }
    }

    /// <summary>
    /// Visits entries in order, starting at a position in one segment and continuing through later segments.
    /// </summary>
    /// <returns>
    /// False if the log changed or an index was wrong. The caller must discard the results and retry.
    /// </returns>
    private bool TryWalk(in View view, Func<Segment, SparseRow> place, int firstSegment, int bufferBytes, Visit visit)
    {
        for (var i = firstSegment; i < view.Segments.Length; i++)
        {
            var segment = view.Segments[i];
            if (segment.FirstIndex >= view.DiskEnd)
                break;
            switch (OpenAndWalk(view, segment, i == firstSegment ? place : static at => at.Start, bufferBytes, visit))
            {
                case WalkOutcome.Stopped:
                    return !HasChanged(view);
                case WalkOutcome.Invalidated:
                    return false;
            }
        }

        return !HasChanged(view);
    }

    /// <summary>Opens a segment, and visits its entries from the start position.</summary>
    private WalkOutcome OpenAndWalk(
        in View view,
        Segment segment,
        Func<Segment, SparseRow> place,
        int bufferBytes,
        Visit visit
    )
    {
        SparseRow start;
        SharedFile file;
        try
        {
            start = place(segment);
            file = files.Acquire(segment);
        }
        catch (Exception exception) when (exception is DiskException or LogCorruptException)
        {
            if (exception is DiskException failure)
                return VisitUnopenable(view, segment, failure, visit);
            if (HasChanged(view))
                return WalkOutcome.Invalidated;
            throw;
        }

        using (file)
            return WalkSegment(view, segment, file.File, start, bufferBytes, visit);
    }

    private WalkOutcome VisitUnopenable(in View view, Segment segment, DiskException failure, Visit visit)
    {
        SparseRow? end;
        lock (state.Gate)
            end = state.EndOf(segment);
        if (end is not { } next || HasChanged(view))
            return WalkOutcome.Invalidated;
        var path = files.LogPath(segment);
        if (failure.IsFileUnusable)
        {
            var range = new LogCorruption(CorruptionKind.Missing, path, 0, segment.FirstIndex, failure.Reason)
            {
                NextIndex = next.Index,
                Offset = segment.BaseOffset,
                EndOffset = next.Offset,
                IsUnreadable = true,
            };
            if (ReadsCorruptLog)
                return visit(null!, range) ? WalkOutcome.End : WalkOutcome.Stopped;
            OnUnopenableSegment?.Invoke(range);
        }

        throw new StorageFailedException(path, "a segment cannot be opened", failure);
    }

    /// <summary>Visits one segment's entries and corrupt ranges, starting at the given position.</summary>
    private WalkOutcome WalkSegment(
        in View view,
        Segment segment,
        IDiskFile file,
        SparseRow start,
        int bufferBytes,
        Visit visit
    )
    {
        var isHint = start != segment.Start;
        while (true)
        {
            using var reader = new SegmentReader(file, pool, bufferBytes, start, Term.Zero, segment.WrittenBytes)
            {
                ReadsLargeEntriesSingly = true,
            };
            if (!VisitIntact(view, segment, reader, visit))
                return WalkOutcome.Stopped;
            var (end, known) = EndOf(segment, reader);
            if (end is not { } next || HasChanged(view))
                return WalkOutcome.Invalidated;
            if (reader.Problem.Length == 0 && reader.NextIndex >= next.Index)
                return WalkOutcome.End;
            var mayBeWrongHint = isHint && reader.Position == start.Position && !reader.HasUnreadable;
            if (mayBeWrongHint && _lookup.RebuildUnlessInMemory(segment, file))
                return WalkOutcome.Invalidated;
            var (corruption, nextIntact) = _rangeFinder.Examine(segment, file, reader, known, next);
            if (HasChanged(view))
                return WalkOutcome.Invalidated;
            if (!visit(reader, corruption))
                return WalkOutcome.Stopped;
            if (nextIntact is not { } place)
                return WalkOutcome.End;
            (start, isHint) = (place, false);
        }
    }

    /// <summary>
    /// Visits entries up to the segment's end or a corrupt entry. Returns false if the visitor stops or the written
    /// data ends.
    /// </summary>
    private bool VisitIntact(in View view, Segment segment, SegmentReader reader, Visit visit)
    {
        try
        {
            while (reader.NextIndex < view.DiskEnd)
            {
                var step = reader.Next();
                if (reader.IsUnsupported)
                    throw LogCorruptException.Of(
                        CorruptionKind.UnsupportedFormat,
                        files.LogPath(segment),
                        reader.Position,
                        reader.NextIndex,
                        reader.Problem
                    );
                if (step != ReadStep.Entry)
                    return true;
                if (!visit(reader, null))
                    return false;
            }

            return false;
        }
        catch (BadEntryFoundException)
        {
            return true;
        }
        catch (DiskException exception)
        {
            throw new StorageFailedException(files.LogPath(segment), "a read failed", exception);
        }
    }

    /// <summary>
    /// Returns the segment's end and, after a corrupt header, the next index row beyond the reader's position.
    /// </summary>
    private (SparseRow? End, SparseRow? Known) EndOf(Segment segment, SegmentReader reader)
    {
        SparseRow? end;
        lock (state.Gate)
            end = state.EndOf(segment);
        return (
            end,
            end is not null && reader.Problem.Length > 0 && !reader.HasEntry
                ? _lookup.Ceiling(segment, reader.NextIndex)
                : null
        );
    }

    /// <summary>True if the view is stale because data was replaced or trimmed.</summary>
    private bool HasChanged(in View view)
    {
        lock (state.Gate)
            return state.Rewrites != view.Rewrites || state.FirstIndex != view.FirstIndex;
    }

    /// <summary>The log as it was when a read began.</summary>
    private readonly record struct View(
        Segment[] Segments,
        LogIndex FirstIndex,
        Offset FirstOffset,
        LogIndex DiskEnd,
        long Rewrites
    );

    private enum WalkOutcome : byte
    {
        /// <summary>Continue with the next segment.</summary>
        End,

        /// <summary>The visitor stopped, or the written data ended.</summary>
        Stopped,

        /// <summary>The segment was rewritten, or its index was wrong: begin again.</summary>
        Invalidated,
    }

    /// <summary>Aborts a visit when the payload is corrupt. Never escapes this class.</summary>
    private sealed class BadEntryFoundException : Exception;
}

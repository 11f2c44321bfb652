using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// Reads from the segment files, on any thread, beside the pump and the flusher. A read works on what the log was when it began; when
/// bytes were replaced under it (a truncation, a reset, a trim, a swap), it notices and begins again.
/// </summary>
internal sealed class LogReader(LogState state, SegmentFiles files, LiveOptions options, PayloadPool pool)
{
    private const int SmallestReadBytes = 64 << 10;
    private const int LargestReadBytes = 1 << 20;
    private const int ScanReadBytes = 128 << 10;

    private readonly SegmentLookup _lookup = new(state, files, options, pool);
    private readonly DamageSurvey _survey = new(files, pool);

    /// <summary>Where the last scan stopped. The rows of a large segment's index are further apart than a scan goes at a time.</summary>
    private (long Rewrites, SparseRow Row) _scanned;

    /// <summary>What to do with an entry met on the way, or with a place where entries do not read back.</summary>
    /// <param name="reader">Stands at the entry.</param>
    /// <param name="damage">What does not read back; null for an entry.</param>
    /// <returns>False to stop before it.</returns>
    private delegate bool Visit(SegmentReader reader, LogDamage? damage);

    /// <summary>True to read the intact entries of a log that is refused as a whole.</summary>
    public bool ReadsRefusedLog { get; init; }

    /// <summary>See <see cref="PartitionLog.Read"/>.</summary>
    public LogReadStatus ReadBatches(Offset from, Offset endExclusive, int bytesMax, bool atLeastOne, BatchLease into)
    {
        Invariant.Check(into.Batches.Count == 0);
        while (true)
        {
            var view = TakeView();
            if (from < view.FirstOffset) return LogReadStatus.BelowStart;
            var room = (long)bytesMax;
            var wantOne = atLeastOne;
            var empty = new EmptyRange(from, endExclusive);
            var finished = TryWalk(
                view, segment => _lookup.Floor(segment, from), LogState.FindSegment(view.Segments, from), BufferFor(bytesMax), (reader, damage) =>
            {
                if (damage is not null)
                {
                    if (damage.EndOffset <= from || !damage.HidesRecords) return true;
                    if (damage.Offset >= endExclusive || into.Batches.Count > 0) return false;
                    throw new LogCorruptException(damage);
                }

                var header = reader.Header;
                if (header.EndOffset <= from || header.RecordSpan == 0) return true;
                if (header.Kind == EntryKind.Gap) empty.Pass(header.BaseOffset, header.EndOffset, header.Term);
                if (header.EndOffset > endExclusive) return false;
                if (header.Kind != EntryKind.Data) return true;
                empty.Forget();
                if (header.PayloadLength > room && !wantOne) return false;
                Load(reader, options.Current.VerifyBatchCrcOnRead);
                if (BatchFields.IsEmpty(reader.PayloadSpan))
                {
                    empty.Pass(header.BaseOffset, header.EndOffset, header.Term);
                    return true;
                }

                into.Add(reader.PayloadMemory, reader.Buffer, header.BaseOffset, header.EndOffset);
                room -= header.PayloadLength;
                wantOne = false;
                return room > 0;
            });
            if (finished) return empty.Answer(into, bytesMax, atLeastOne);
            into.Dispose();
        }
    }

    /// <summary>See <see cref="PartitionLog.ReadEntries"/>: the part on disk.</summary>
    public LogReadStatus ReadEntries(LogIndex from, LogIndex last, long bytesMax, EntryLease into)
    {
        Invariant.Check(into.Entries.Count == 0);
        while (true)
        {
            var view = TakeView();
            if (from < view.FirstIndex) return LogReadStatus.BelowStart;
            var room = bytesMax;
            var finished = TryWalk(
                view, segment => _lookup.Floor(segment, from), LogState.FindSegment(view.Segments, from), BufferFor(bytesMax), (reader, damage) =>
            {
                if (damage is not null)
                {
                    if (damage.NextIndex <= from) return true;
                    if (damage.Index > last || into.Entries.Count > 0) return false;
                    throw new LogCorruptException(damage);
                }

                var header = reader.Header;
                if (header.LastIndex < from) return true;
                if (header.Index > last || (header.PayloadLength > room && into.Entries.Count > 0)) return false;
                Load(reader, checkCrc: true);
                into.AddOwned(header.ToEntry(header.PayloadLength == 0 ? null : pool.Copy(reader.PayloadSpan)));
                room -= header.PayloadLength;
                return room > 0;
            });
            if (finished) return into.Entries.Count > 0 ? LogReadStatus.Hit : LogReadStatus.Empty;
            into.Dispose();
        }
    }

    /// <summary>Visits the entries on disk from <paramref name="from"/> on; returns the index after the last one visited.</summary>
    /// <param name="from">The first index wanted.</param>
    /// <param name="last">The last index wanted.</param>
    /// <param name="visitor">Sees each entry.</param>
    /// <param name="damageMet">Told what is passed over because it does not read back; null to refuse that.</param>
    public LogIndex Replay(LogIndex from, LogIndex last, EntryVisitor visitor, Action<LogDamage>? damageMet)
    {
        var next = from;
        while (true)
        {
            var view = TakeView();
            var finished = TryWalk(
                view, segment => _lookup.Floor(segment, next), LogState.FindSegment(view.Segments, next), LargestReadBytes, (reader, damage) =>
            {
                if (damage is not null)
                {
                    if (damage.NextIndex <= next) return true;
                    if (damage.Index > last) return false;
                    if (damageMet is null) throw new LogCorruptException(damage);
                    damageMet(damage);
                    next = damage.NextIndex;
                    return true;
                }

                if (reader.Header.LastIndex < next) return true;
                if (reader.Header.Index > last) return false;
                Load(reader, checkCrc: true);
                visitor(reader.Header.ToEntry(null), reader.PayloadSpan);
                next = reader.Header.NextIndex;
                return true;
            });
            if (finished) return next;
        }
    }

    /// <summary>See <see cref="LogRewriter.Scan"/>; for one thread at a time.</summary>
    public LogIndex Scan(LogIndex from, LogIndex end, long bytesMax, EntryScanner scanner, Func<LogDamage, bool>? skips = null)
    {
        var (next, bytes, hasStopped) = (from, 0L, false);
        while (true)
        {
            var view = TakeView();
            var resumes = _scanned.Rewrites == view.Rewrites && _scanned.Row.Index == next && next >= view.FirstIndex;
            var finished = TryWalk(
                view, segment => resumes ? _scanned.Row : _lookup.Floor(segment, next), LogState.FindSegment(view.Segments, next), ScanReadBytes, (reader, damage) =>
            {
                if (damage?.NextIndex > next && damage.Index < end)
                {
                    hasStopped = !(skips ?? throw new LogCorruptException(damage))(damage);
                    if (!hasStopped) next = damage.NextIndex;
                    return !hasStopped;
                }

                if (damage is not null) return damage.Index < end;
                if (reader.Header.LastIndex < next) return true;
                if (reader.Header.Index >= end) return false;
                Load(reader, checkCrc: true);
                _scanned = (view.Rewrites, reader.Row);
                hasStopped = (bytes > 0 && bytes >= bytesMax) || !scanner(reader.Header.ToEntry(null), reader.PayloadSpan);
                if (hasStopped) return false;
                bytes += reader.Header.EntryLength;
                next = reader.Header.NextIndex;
                return true;
            });
            if (hasStopped) return next;
            if (finished) return end;
        }
    }

    /// <summary>The first batch on disk with a record at or after <paramref name="timestampMs"/>; null when there is none.</summary>
    public TimestampCandidate? FindTimestamp(long timestampMs, Offset endExclusive)
    {
        while (true)
        {
            var view = TakeView();
            TimestampCandidate? found = null;
            var first = 0;
            while (first < view.Segments.Length && view.MaxTimestamps[first] < timestampMs) first++;
            if (first == view.Segments.Length) return null;
            var finished = TryWalk(view, segment => _lookup.FloorTime(segment, timestampMs), first, SmallestReadBytes, (reader, damage) =>
            {
                // Whoever looks for a time is told of the next record that can be read.
                if (damage is not null) return true;
                var header = reader.Header;
                if (header.Kind != EntryKind.Data) return true;
                if (header.EndOffset > endExclusive) return false;
                Load(reader, checkCrc: false);
                var max = BatchFields.MaxTimestamp(reader.PayloadSpan);
                if (max < timestampMs || BatchFields.IsEmpty(reader.PayloadSpan)) return true;
                found = new TimestampCandidate(header.BaseOffset, max);
                return false;
            });
            if (finished) return found;
        }
    }

    /// <summary>See <see cref="PartitionLog.ReadSnapshot"/>.</summary>
    public LogSnapshot? ReadSnapshot(LogIndex firstIndex, RaftGroupId group)
    {
        var path = files.PathOf(firstIndex, SegmentNames.SnapshotSuffix);
        try
        {
            var snapshot = WholeFile.TryRead(files.Disk, path) is { } bytes ? LogSnapshot.TryDecode(bytes, group, out _) : null;
            return snapshot?.LastIndex == firstIndex - 1 ? snapshot : null;
        }
        catch (DiskException exception)
        {
            throw new StorageFailedException(path, "a snapshot cannot be read", exception);
        }
    }

    private static int BufferFor(long bytesMax) => (int)Math.Clamp(bytesMax + SmallestReadBytes, SmallestReadBytes, LargestReadBytes);

    private static void Load(SegmentReader reader, bool checkCrc)
    {
        if (!reader.LoadPayload(checkCrc)) throw new BadEntryFoundException();
    }

    private View TakeView()
    {
        lock (state.Gate)
        {
            if (!ReadsRefusedLog && state.Damage is { } damage) throw new LogCorruptException(damage);
            return new View(
                state.Segments, Array.ConvertAll(state.Segments, segment => segment.MaxTimestampMs),
                state.FirstIndex, state.FirstOffset, state.DiskEnd, state.Rewrites);
        }
    }

    /// <summary>Visits entries in order, from a place in one segment on through the following ones.</summary>
    /// <returns>False when the log was rewritten meanwhile, or an index was wrong: what was visited is void.</returns>
    private bool TryWalk(in View view, Func<Segment, SparseRow> place, int firstSegment, int bufferBytes, Visit visit)
    {
        for (var i = firstSegment; i < view.Segments.Length; i++)
        {
            var segment = view.Segments[i];
            if (segment.FirstIndex >= view.DiskEnd) break;
            var (file, start) = Enter(view, segment, i == firstSegment ? place : static first => first.Start);
            if (file is null) return false;
            using (file)
            {
                switch (WalkSegment(view, segment, file.File, start, bufferBytes, visit))
                {
                    case WalkOutcome.End: continue;
                    case WalkOutcome.Stopped: return !HasChanged(view);
                    case WalkOutcome.Void: return false;
                }
            }
        }

        return !HasChanged(view);
    }

    /// <summary>Opens a segment at a place; nothing when it has gone since the read began.</summary>
    private (SharedFile? File, SparseRow Start) Enter(in View view, Segment segment, Func<Segment, SparseRow> place)
    {
        try
        {
            var start = place(segment);
            return (files.Acquire(segment), start);
        }
        catch (Exception exception) when (exception is DiskException or LogCorruptException)
        {
            if (HasChanged(view)) return (null, default);
            if (exception is LogCorruptException) throw;
            throw new StorageFailedException(files.LogPath(segment), "a segment cannot be opened", exception);
        }
    }

    /// <summary>Visits the entries of one segment from a place on, and the places among them where none read back.</summary>
    private WalkOutcome WalkSegment(in View view, Segment segment, IDiskFile file, SparseRow start, int bufferBytes, Visit visit)
    {
        var isHint = start != segment.Start;
        while (true)
        {
            using var reader = new SegmentReader(file, pool, bufferBytes, start, Term.Zero, segment.WrittenBytes);
            if (!VisitSound(view, segment, reader, visit)) return WalkOutcome.Stopped;
            var (end, known) = EndOf(segment, reader);
            if (end is not { } next || HasChanged(view)) return WalkOutcome.Void;
            if (reader.Problem.Length == 0 && reader.NextIndex >= next.Index) return WalkOutcome.End;
            if (isHint && reader.Position == start.Position && _lookup.RebuildUnlessInMemory(segment, file)) return WalkOutcome.Void;
            var (damage, behind) = _survey.Examine(segment, file, reader, known, next);
            if (HasChanged(view)) return WalkOutcome.Void;
            if (!visit(reader, damage)) return WalkOutcome.Stopped;
            if (behind is not { } place) return WalkOutcome.End;
            (start, isHint) = (place, false);
        }
    }

    /// <summary>Visits entries until the end of the segment or a bad one; false when the visitor has enough, or nothing more is on disk.</summary>
    private bool VisitSound(in View view, Segment segment, SegmentReader reader, Visit visit)
    {
        try
        {
            while (reader.NextIndex < view.DiskEnd)
            {
                var step = reader.Next();
                if (reader.IsUnsupported)
                    throw new LogCorruptException(new LogDamage(DamageKind.UnsupportedFormat, files.LogPath(segment), reader.Position, reader.NextIndex, reader.Problem));
                if (step != ReadStep.Entry) return true;
                if (!visit(reader, null)) return false;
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

    /// <summary>Where a segment ends, and a place in it behind the one a reader stands at.</summary>
    private (SparseRow? End, SparseRow? Known) EndOf(Segment segment, SegmentReader reader)
    {
        SparseRow? end;
        lock (state.Gate) end = state.EndOf(segment);
        return (end, end is not null && reader.Problem.Length > 0 && !reader.HasEntry ? _lookup.Ceiling(segment, reader.NextIndex) : null);
    }

    /// <summary>True when what a read relied on has been replaced or has gone.</summary>
    private bool HasChanged(in View view)
    {
        lock (state.Gate) return state.Rewrites != view.Rewrites || state.FirstIndex != view.FirstIndex;
    }

    /// <summary>The log as it was when a read began.</summary>
    private readonly record struct View(
        Segment[] Segments, long[] MaxTimestamps, LogIndex FirstIndex, Offset FirstOffset, LogIndex DiskEnd, long Rewrites);

    private enum WalkOutcome : byte
    {
        /// <summary>The next segment comes.</summary>
        End,

        /// <summary>The visitor has enough, or nothing more is on disk.</summary>
        Stopped,

        /// <summary>The segment was rewritten, or its index was wrong: begin again.</summary>
        Void,
    }

    /// <summary>Leaves a visit when the payload does not read back; never seen outside.</summary>
    private sealed class BadEntryFoundException : Exception;
}

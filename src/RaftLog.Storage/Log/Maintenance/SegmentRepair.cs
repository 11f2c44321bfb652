using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Copies a corrupt segment into a draft, and stops at each corrupt range until the caller fills or discards it. The
/// segment stays unchanged until <see cref="Commit"/>. Every call blocks, and any thread but the pump may make it.
/// </summary>
public sealed class SegmentRepair : ISegmentReplacement
{
    private readonly LogRepairer _log;
    private readonly Segment _source;
    private readonly Segment? _next;
    private readonly SparseRow _end;
    private SegmentDraft? _draft;
    private EntryVisitor? _observer;
    private bool _hasLogChanged;

    /// <param name="source">The corrupt segment.</param>
    /// <param name="next">The following segment. Only the last segment of a closed log has none.</param>
    /// <param name="end">The index and offset at which the segment ends.</param>
    /// <param name="draft">An empty draft, of which the repair takes ownership.</param>
    internal SegmentRepair(LogRepairer log, Segment source, Segment? next, SparseRow end, SegmentDraft draft) =>
        (_log, _source, _next, _end, _draft) = (log, source, next, end, draft);

    /// <summary>The rest of the corrupt range at which copying has stopped; null if copying can continue.</summary>
    public LogCorruption? Missing { get; private set; }

    IReadOnlyList<Segment> ISegmentReplacement.Sources => [_source];

    // _next is null only for a closed log, and this property is read only for an open log.
    Segment ISegmentReplacement.Next => _next!;

    SegmentDraft ISegmentReplacement.Draft => Draft;

    // _draft is not null: Run checks it before each step.
    private SegmentDraft Draft => _draft!;

    private LogIndex NextIndex => Draft.Content.LastIndex + 1;

    /// <summary>
    /// Passes the intact entries from <paramref name="from"/> to the segment's start to <paramref name="observer"/>,
    /// and later each entry of the copy. Call it before the first step.
    /// </summary>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public void Observe(LogIndex from, EntryVisitor observer)
    {
        _observer = observer;
        if (from < _source.FirstIndex)
            _log.Reader.Scan(from, _source.FirstIndex, long.MaxValue, Visit, static _ => true);

        bool Visit(in LogEntry entry, ReadOnlySpan<byte> payload)
        {
            observer(entry, payload);
            return true;
        }
    }

    /// <summary>
    /// Copies about <paramref name="bytesMax"/> bytes. <see cref="RewriteStatus.Done"/> means that the draft is ready
    /// for <see cref="Commit"/>.
    /// </summary>
    /// <exception cref="StorageFailedException">An I/O error. The repair is over, and the log is unchanged.</exception>
    public RewriteStatus Step(long bytesMax) =>
        Run(() =>
        {
            if (Missing is not null)
                return RewriteStatus.More;
            var reached = _log.Reader.Scan(NextIndex, _end.Index, bytesMax, Copy, StopAt);
            if (_hasLogChanged)
                return RewriteStatus.LogChanged;
            if (Missing is not null || reached < _end.Index)
                return RewriteStatus.More;
            if (NextIndex != _end.Index || Draft.Content.EndOffset != _end.Offset)
                return RewriteStatus.LogChanged;
            Draft.Seal();
            return RewriteStatus.Done;
        });

    /// <summary>
    /// Fills the start of <see cref="Missing"/>. The caller has checked the block with <see cref="Fits"/>.
    /// </summary>
    /// <inheritdoc cref="Step" path="/exception"/>
    public RewriteStatus Fill(EntryBlock block) =>
        Run(() =>
        {
            var missing = Missing!;
            Invariant.Check(Fits(block, missing));

            // A source with only committed entries may disagree with the source of the previous block.
            if (block.Entries[0].Entry.Term < Draft.Content.LastTerm)
                return RewriteStatus.LogChanged;
            foreach (var (entry, payload) in block.Entries)
                Add(Clip(entry, missing), payload.Span);
            return Advance();
        });

    /// <summary>
    /// Replaces <see cref="Missing"/>, up to the end of <paramref name="range"/>, with one gap entry per term.
    /// </summary>
    /// <param name="markers">Take the range's first indexes and offsets. The rest stay in the queue.</param>
    /// <inheritdoc cref="Step" path="/exception"/>
    public RewriteStatus Discard(LogCorruption range, EpochTable epochs, Queue<TransactionMarker>? markers = null) =>
        Run(() =>
        {
            var until = range.NextIndex < Missing!.NextIndex ? range : Missing;
            foreach (var start in epochs.Rows)
            {
                if (start.StartIndex > NextIndex && start.StartIndex < until.NextIndex)
                    AddGap(epochs, start.StartIndex, start.StartOffset, markers);
            }

            AddGap(epochs, until.NextIndex, until.EndOffset, markers);
            return Advance();
        });

    /// <summary>Atomically replaces the segment with the sealed draft, and ends the repair.</summary>
    /// <exception cref="StorageFailedException">
    /// An I/O error. Recovery finds either the old or the new segment.
    /// </exception>
    public RewriteStatus Commit()
    {
        var status = Run(() => _log.Swap(this));
        End();
        return status;
    }

    /// <summary>Ends the repair, and deletes an uncommitted draft. Waits for a step in progress.</summary>
    public void End()
    {
        using (_log.Gate.EnterScope())
        {
            _draft?.Dispose();
            _draft = null;
            _log.Ended(this);
        }
    }

    /// <summary>
    /// True if the block starts at the range's first entry, and has the indexes and offsets of the range. The caller
    /// checks the terms.
    /// </summary>
    public static bool Fits(EntryBlock block, LogCorruption range)
    {
        ArgumentNullException.ThrowIfNull(block);
        ArgumentNullException.ThrowIfNull(range);
        var (first, last) = (block.Entries[0].Entry, block.Entries[^1].Entry);
        if (first.LastIndex < range.Index || first.Index > range.Index || last.Index >= range.NextIndex)
            return false;

        // Only a gap entry may extend beyond the corrupt range.
        var starts =
            first.Index == range.Index
                ? first.BaseOffset == range.Offset
                : first.BaseOffset <= range.Offset && first.EndOffset >= range.Offset;
        var ends =
            last.LastIndex + 1 < range.NextIndex ? last.EndOffset <= range.EndOffset
            : last.LastIndex + 1 == range.NextIndex ? last.EndOffset == range.EndOffset
            : last.EndOffset >= range.EndOffset && last.BaseOffset <= range.EndOffset;
        return starts && ends;
    }

    private static LogEntry Clip(in LogEntry entry, LogCorruption range)
    {
        var (index, offset) = (LogIndex.Max(entry.Index, range.Index), Offset.Max(entry.BaseOffset, range.Offset));
        var (nextIndex, endOffset) = (
            LogIndex.Min(entry.LastIndex + 1, range.NextIndex),
            Offset.Min(entry.EndOffset, range.EndOffset)
        );
        return entry with
        {
            Index = index,
            BaseOffset = offset,
            IndexSpan = (int)(nextIndex - index),
            RecordSpan = endOffset - offset,
        };
    }

    private RewriteStatus Advance()
    {
        Missing =
            NextIndex < Missing!.NextIndex
                ? Missing with
                {
                    Index = NextIndex,
                    Offset = Draft.Content.EndOffset,
                }
                : null;
        return RewriteStatus.More;
    }

    private void AddGap(EpochTable epochs, LogIndex nextIndex, Offset endOffset, Queue<TransactionMarker>? markers)
    {
        // A marker needs one index and one offset. Any remaining offsets need another index.
        while (markers?.Count > 0 && Rest() is { IndexSpan: 1, RecordSpan: 1 } or { IndexSpan: > 1, RecordSpan: > 0 })
        {
            var entry = Rest() with { Kind = EntryKind.Data, IndexSpan = 1, RecordSpan = 1 };
            var marker = markers.Dequeue() with { TimestampMs = entry.AppendTimeMs };
            Add(entry, ControlBatch.Build(marker, entry.BaseOffset, entry.Term));
        }

        if (NextIndex < nextIndex)
            Add(Rest(), default);

        LogEntry Rest() =>
            new()
            {
                Kind = EntryKind.Gap,
                Index = NextIndex,
                Term =
                    epochs.TermAt(NextIndex) is var term && term > Draft.Content.LastTerm
                        ? term
                        : Draft.Content.LastTerm,
                BaseOffset = Draft.Content.EndOffset,
                IndexSpan = checked((int)(nextIndex - NextIndex)),
                RecordSpan = endOffset - Draft.Content.EndOffset,
                AppendTimeMs = Math.Max(0, Draft.Content.LastAppendTimeMs),
            };
    }

    private void Add(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        Draft.Add(entry, payload);
        _observer?.Invoke(entry, payload);
    }

    private bool Copy(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        _hasLogChanged = entry.Index != NextIndex;
        if (!_hasLogChanged)
            Add(entry, payload);
        return !_hasLogChanged;
    }

    private bool StopAt(LogCorruption range)
    {
        _hasLogChanged = range.Index > NextIndex;
        Missing = range with { Index = NextIndex, Offset = Draft.Content.EndOffset };
        return false;
    }

    private RewriteStatus Run(Func<RewriteStatus> step)
    {
        using (_log.Gate.EnterScope())
        {
            var status = RewriteStatus.LogChanged;
            try
            {
                if (_draft is not null && _log.Holds(_source, _next))
                    status = step();
                return status;
            }
            catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
            {
                return status = RewriteStatus.NoSpace;
            }
            catch (DiskException e)
            {
                throw new StorageFailedException(e.Path, "a segment cannot be repaired", e);
            }
            finally
            {
                if (status is not (RewriteStatus.More or RewriteStatus.Done))
                    End();
            }
        }
    }
}

using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Checks the CRCs of one log's segments in short steps, bypassing the page cache. A step holds no lock during I/O and
/// leaves no file open, so the log may be trimmed, truncated, compacted or closed at any time. Not thread-safe.
/// </summary>
public sealed class LogScrub
{
    private const int ReadBytes = 128 << 10;

    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly RaftGroupId _group;
    private readonly PayloadPool _pool;

    /// <summary>Later entries are left to the next scrub, because the log may grow faster than it is read.</summary>
    private readonly LogIndex _end;

    /// <summary>The next entry to check, which is valid only for that segment and log generation.</summary>
    private (Segment Segment, long Generation, SparseRow Row)? _next;

    internal LogScrub(LogState state, SegmentFiles files, RaftGroupId group, PayloadPool pool, LogIndex from)
    {
        (_state, _files, _group, _pool, Position) = (state, files, group, pool, from);
        lock (state.Gate)
            _end = state.DiskEnd;
    }

    /// <summary>The segments that start before this index are done. A later scrub can resume here.</summary>
    public LogIndex Position { get; private set; }

    /// <summary>True if no segment remains, or the log is no longer in use.</summary>
    public bool IsDone => TakeView() is null;

    /// <summary>
    /// Checks about <paramref name="bytesMax"/> bytes of one segment. After a problem, the next step reads the same
    /// entry again, unless the caller has called <see cref="SkipSegment"/>. Blocks.
    /// </summary>
    public ScrubStep Step(long bytesMax)
    {
        if (TakeView() is not { } view)
            return default;
        Position = view.Segment.FirstIndex;

        // A segment that is being swapped in was written moments ago, and cannot be opened by name yet.
        if (view.IsSwapping)
        {
            SkipSegment();
            return default;
        }

        ScrubStep step;
        try
        {
            using var file = _files.Disk.Open(_files.LogPath(view.Segment), DiskOpenMode.ReadDirect);
            step = Check(view, file, bytesMax);
        }
        catch (DiskException e) when (e.IsFileUnusable)
        {
            // The file is missing or cannot be opened. A descriptor that is still open may have the content.
            var path = _files.LogPath(view.Segment);
            step = Found(0, new LogCorruption(CorruptionKind.Missing, path, 0, Position, e.Reason), isUnreadable: true);
        }
        catch (DiskException e)
        {
            step = new ScrubStep(0) { ReadError = e.Message };
        }

        // A file that was deleted, truncated or replaced during the step proves nothing.
        return step.IsIntact || TakeView()?.IsSameAs(view) == true ? step : new ScrubStep(step.Bytes);
    }

    /// <summary>Continues with the next segment.</summary>
    public void SkipSegment() => (Position, _next) = (Position + 1, null);

    private ScrubStep Check(in View view, IDiskFile file, long bytesMax)
    {
        var segment = view.Segment;
        var resumes = _next?.Segment == segment && _next.Value.Generation == view.Generation;
        if (!resumes && SegmentHeader.TryRead(file, _group, out var kind, out var problem) is null)
        {
            return Found(
                0,
                new LogCorruption(CorruptionKind.BadSegmentHeader, _files.LogPath(segment), 0, Position, problem),
                isUnreadable: kind == CorruptionKind.UnreadableEnd
            );
        }

        var start = resumes ? _next.GetValueOrDefault().Row : segment.Start;
        var (next, end) = (start, LogIndex.Min(view.End.Index, _end));
        using var reader = new SegmentReader(file, _pool, ReadBytes, start, Term.Zero, view.End.Position);
        var isIntact = true;
        while (isIntact && next.Index < end && next.Position - start.Position < bytesMax)
        {
            isIntact = reader.Next() == ReadStep.Entry && reader.LoadPayload(checkCrc: true);
            if (isIntact)
                next = reader.Following;
        }

        _next = (segment, view.Generation, next);
        var bytes = next.Position - start.Position;
        if (!isIntact)
        {
            var (corruption, _) = new CorruptRangeFinder(_files, _pool).Examine(segment, file, reader, null, view.End);
            return Found(bytes, corruption, reader.HasUnreadable);
        }

        if (next.Index >= end)
            SkipSegment();
        return new ScrubStep(bytes);
    }

    private static ScrubStep Found(long bytes, LogCorruption corruption, bool isUnreadable) =>
        new(bytes)
        {
            Corruption = corruption with { MayBeCachedIntact = true },
            ReadError = isUnreadable ? corruption.Problem : null,
        };

    /// <summary>Returns the segment to check; null if there is none.</summary>
    private View? TakeView()
    {
        lock (_state.Gate)
        {
            var segment = Array.Find(_state.Segments, each => each.FirstIndex >= Position);
            return
                _state.IsHealthy
                && segment is { IsOnDisk: true }
                && segment.FirstIndex < LogIndex.Min(_state.DiskEnd, _end)
                && _state.EndOf(segment) is { } end
                ? new View(segment, end, _state.Generation, _state.Rewrites, _files.Swapping == segment)
                : null;
        }
    }

    private readonly record struct View(Segment Segment, SparseRow End, long Generation, long Rewrites, bool IsSwapping)
    {
        public bool IsSameAs(in View other) => Segment == other.Segment && Rewrites == other.Rewrites;
    }
}

using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>When a log is compacted, and how far: what a leader decides from one look at it. Pure.</summary>
/// <param name="settings">The topic's.</param>
/// <param name="segments">The leader's, oldest first; the last one is written to.</param>
/// <param name="lastStableOffset">Nothing from here on is touched.</param>
/// <param name="nowMs">The wall clock; null while it is not trusted, and then nothing is old.</param>
internal readonly struct CompactionPlanner(CompactionSettings settings, SegmentBoundary[] segments, Offset lastStableOffset, long? nowMs)
{
    /// <summary>With so many, a tombstone stays about a sixteenth longer than it has to at worst.</summary>
    internal const int MarksMax = 32;

    /// <summary>True when tombstones or markers wait whose time does not run yet: it matters how far the other replicas are.</summary>
    internal static bool WantsMark(CompactionOrder last, CompactionProgress progress) => progress.Expiring?.Last >= MarkedEnd(last);

    /// <summary>True when the segment that is written to has to be closed, since nothing may come that would.</summary>
    internal bool WantsRoll(Offset logEndOffset, long segmentMs) =>
        logEndOffset > segments[^1].BaseOffset && HasPassed(Math.Min(segmentMs, settings.MaxLagMs), segments[^1].CreatedTimeMs);

    /// <summary>The next order, which still remembers the batches that the last one did; null when none is due.</summary>
    /// <param name="last">The last order, which the leader has carried out.</param>
    /// <param name="progress">What came of it.</param>
    /// <param name="cleanedByAll">How far every replica is known to have compacted its log.</param>
    internal CompactionOrder? Next(CompactionOrder last, CompactionProgress progress, Offset cleanedByAll)
    {
        var marks = last.Marks;
        if (nowMs is { } timeMs && WantsMark(last, progress) && cleanedByAll > MarkedEnd(last))
            marks = Thinned(marks.Add(new CleanMark(Offset.Min(cleanedByAll, last.End), timeMs)));

        var end = DueEnd(last.End);
        var due = DueHorizon(marks);
        var horizon = end > last.End || due > progress.Expiring?.First ? Offset.Max(last.Horizon, due) : last.Horizon;
        if (end == last.End && horizon == last.Horizon && marks == last.Marks) return null;
        return last with { End = end, Horizon = horizon, Marks = marks.RemoveAll(mark => mark.End <= horizon) };
    }

    /// <summary>How far all replicas had compacted their logs when an order was given.</summary>
    internal static Offset MarkedEnd(CompactionOrder order) => order.Marks.IsEmpty ? order.Horizon : order.Marks[^1].End;

    /// <summary>Leaves out the mark whose neighbours are closest in time. What lay below it waits for the next one.</summary>
    private static ImmutableArray<CleanMark> Thinned(ImmutableArray<CleanMark> marks) => marks.Length <= MarksMax
        ? marks
        : marks.RemoveAt(Enumerable.Range(1, marks.Length - 2).MinBy(i => marks[i + 1].TimeMs - marks[i - 1].TimeMs));

    /// <summary>The end of the closed segments that are stable and old enough, when compacting them is worth it or overdue.</summary>
    private Offset DueEnd(Offset cleanEnd)
    {
        var (end, bytes, dirtyBytes, isOverdue) = (cleanEnd, 0.0, 0.0, false);
        for (var i = 0; i + 1 < segments.Length; i++)
        {
            var (segment, next) = (segments[i], segments[i + 1]);
            if (next.BaseOffset > cleanEnd && next.BaseOffset > segment.BaseOffset)
            {
                var writtenMs = segment.LastAppendTimeMs > 0 ? segment.LastAppendTimeMs : next.CreatedTimeMs;
                if (next.BaseOffset > lastStableOffset || (settings.MinLagMs > 0 && !HasPassed(settings.MinLagMs, writtenMs))) break;
                end = next.BaseOffset;
                isOverdue |= HasPassed(settings.MaxLagMs, segment.CreatedTimeMs);

                // An earlier leader's segments ended elsewhere.
                dirtyBytes += segment.Bytes * Math.Min(1, (double)(end - cleanEnd) / (end - segment.BaseOffset));
            }

            bytes += segment.Bytes;
        }

        return isOverdue || dirtyBytes >= settings.MinDirtyRatio * bytes ? end : cleanEnd;
    }

    private Offset DueHorizon(ImmutableArray<CleanMark> marks)
    {
        var horizon = Offset.Zero;
        foreach (var mark in marks)
        {
            if (HasPassed(settings.DeleteRetentionMs, mark.TimeMs)) horizon = mark.End;
        }

        // The last record stays, whatever it is: some clients reach the end of a log only by reading a record there.
        return Offset.Min(horizon, lastStableOffset - 1);
    }

    private bool HasPassed(long durationMs, long sinceMs) => nowMs - sinceMs >= durationMs;
}

using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Replication.Settings;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>Decides on the leader when to compact a log and up to which offset. Pure.</summary>
/// <param name="settings">The topic's compaction settings.</param>
/// <param name="segments">The leader's segments, oldest first; the last is the active segment.</param>
/// <param name="lastStableOffset">Records at or after this offset are not compacted.</param>
/// <param name="nowMs">The wall clock. Null while it is untrusted, in which case nothing expires.</param>
internal readonly struct CompactionPlanner(
    CompactionSettings settings,
    SegmentBoundary[] segments,
    Offset lastStableOffset,
    long? nowMs
)
{
    /// <summary>
    /// The maximum number of <c>CleanMark</c>s in a compaction order. With this many marks, a tombstone is kept at most
    /// about one sixteenth longer than necessary.
    /// </summary>
    internal const int MarksMax = 32;

    /// <summary>A smaller active segment is not worth a roll and a pass, even on a full disk.</summary>
    internal const int UrgentRollBytesMin = 256 << 10;

    /// <summary>The worst level among the disks of the partition's replicas.</summary>
    internal SpaceLevel Space { get; init; }

    /// <summary>The topic's last recovery, which starts the retention of its tombstones again.</summary>
    internal long? RecoveredAtMs { get; init; }

    /// <summary>The space that each segment takes besides its entries. A merge frees it.</summary>
    internal long SegmentOverheadBytes { get; init; }

    private double DirtyRatioMin =>
        Space == SpaceLevel.Sufficient
            ? settings.MinDirtyRatio
            : Math.Min(settings.MinDirtyRatio, FreeSpaceRule.DirtyRatioMax);

    /// <summary>
    /// True if some tombstones or markers have not started their retention period. That period starts only when every
    /// replica has compacted past them.
    /// </summary>
    internal static bool WantsMark(CompactionOrder last, CompactionProgress progress) =>
        progress.Expiring?.Last >= MarkedEnd(last);

    /// <summary>
    /// True if the active segment must be rolled because of its age, or so that compaction can free a full disk. An
    /// idle partition has no append to trigger the roll.
    /// </summary>
    internal bool WantsRoll(Offset cleanEnd, Offset logEndOffset, long segmentMs)
    {
        var active = segments[^1];
        if (logEndOffset <= active.BaseOffset)
            return false;
        if (IsOverdue(Math.Min(segmentMs, settings.MaxLagMs), active.CreatedTimeMs))
            return true;
        if (Space != SpaceLevel.Full || active.Bytes < Math.Max(UrgentRollBytesMin, SegmentOverheadBytes))
            return false;
        SegmentBoundary[] rolled = [.. segments, new(default, logEndOffset, 0, -1, -1) { CreatedTimeMs = nowMs ?? 0 }];
        return DueEnd(rolled, cleanEnd) == logEndOffset;
    }

    /// <summary>
    /// Returns the next compaction order, with <c>RetainedBatchOffsets</c> copied from the last order, or null if none
    /// is due.
    /// </summary>
    /// <param name="last">The last order, which the leader has executed.</param>
    /// <param name="progress">The result of that order.</param>
    /// <param name="cleanedByAll">The offset up to which every replica is known to have compacted.</param>
    internal CompactionOrder? Next(CompactionOrder last, CompactionProgress progress, Offset cleanedByAll)
    {
        var marks = last.Marks;
        if (nowMs is { } timeMs && WantsMark(last, progress) && cleanedByAll > MarkedEnd(last))
            marks = Thinned(marks.Add(new CleanMark(Offset.Min(cleanedByAll, last.End), timeMs)));

        var end = DueEnd(segments, last.End);
        var due = DueHorizon(marks);
        var horizon = end > last.End || due > progress.Expiring?.First ? Offset.Max(last.Horizon, due) : last.Horizon;
        if (end == last.End && horizon == last.Horizon && marks == last.Marks)
            return null;
        return last with { End = end, Horizon = horizon, Marks = marks.RemoveAll(mark => mark.End <= horizon) };
    }

    /// <summary>Returns the offset up to which all replicas had compacted when the order was issued.</summary>
    internal static Offset MarkedEnd(CompactionOrder order) =>
        order.Marks.IsEmpty ? order.Horizon : order.Marks[^1].End;

    /// <summary>
    /// If there are too many marks, drops the mark whose neighbors are closest in time. The tombstones that the dropped
    /// mark covered then expire with the next mark.
    /// </summary>
    private static ImmutableArray<CleanMark> Thinned(ImmutableArray<CleanMark> marks) =>
        marks.Length <= MarksMax
            ? marks
            : marks.RemoveAt(
                Enumerable.Range(1, marks.Length - 2).MinBy(i => marks[i + 1].TimeMs - marks[i - 1].TimeMs)
            );

    /// <summary>
    /// Returns the end of the closed segments that are stable and old enough, if the dirty ratio or the maximum lag is
    /// reached.
    /// </summary>
    private Offset DueEnd(SegmentBoundary[] log, Offset cleanEnd)
    {
        var (end, bytes, dirtyBytes, isOverdue) = (cleanEnd, 0.0, 0.0, false);
        for (var i = 0; i + 1 < log.Length; i++)
        {
            var (segment, next) = (log[i], log[i + 1]);
            var size = segment.Bytes + SegmentOverheadBytes;
            if (next.BaseOffset > cleanEnd && next.BaseOffset > segment.BaseOffset)
            {
                if (
                    next.BaseOffset > lastStableOffset
                    || (settings.MinLagMs > 0 && !HasPassed(settings.MinLagMs, WrittenMs(log, i)))
                )
                    break;
                end = next.BaseOffset;
                isOverdue |= IsOverdue(settings.MaxLagMs, segment.CreatedTimeMs);

                // Count only the uncompacted share of the segment's bytes. cleanEnd may fall inside this segment,
                // because an earlier leader had different segment boundaries.
                dirtyBytes += size * Math.Min(1, (double)(end - cleanEnd) / (end - segment.BaseOffset));
            }

            bytes += size;
        }

        return isOverdue || dirtyBytes >= DirtyRatioMin * bytes ? end : cleanEnd;
    }

    private Offset DueHorizon(ImmutableArray<CleanMark> marks)
    {
        var horizon = Offset.Zero;
        foreach (var mark in marks)
        {
            if (HasPassed(settings.DeleteRetentionMs, Math.Max(mark.TimeMs, RecoveredAtMs ?? 0)))
                horizon = mark.End;
        }

        // Always keep the last record: some clients detect the log end only by reading a record there.
        return Offset.Min(horizon, lastStableOffset - 1);
    }

    /// <summary>
    /// Returns the time by which a closed segment was written. A time from a clock that ran ahead is replaced by the
    /// creation time of a later segment.
    /// </summary>
    private long WrittenMs(SegmentBoundary[] log, int position)
    {
        var writtenMs = log[position].LastAppendTimeMs;
        while ((writtenMs <= 0 || IsInFuture(writtenMs)) && ++position < log.Length)
            writtenMs = log[position].CreatedTimeMs;
        return writtenMs;
    }

    /// <summary>A segment that a wrong clock has dated has an unknown age, so it counts as overdue.</summary>
    private bool IsOverdue(long ageMaxMs, long createdMs) => HasPassed(ageMaxMs, createdMs) || IsInFuture(createdMs);

    private bool IsInFuture(long timeMs) => timeMs - nowMs > ClockGuard.SkewMsMax;

    private bool HasPassed(long durationMs, long sinceMs) => nowMs - sinceMs >= durationMs;
}

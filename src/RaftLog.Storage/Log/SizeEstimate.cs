using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>
/// Estimates how many on-disk entries fit in a byte limit, without I/O. Interpolates linearly between known positions.
/// </summary>
internal static class SizeEstimate
{
    private const int SampleIntervalBytes = 256 << 10;

    /// <summary>The rows to keep as <see cref="Segment.IndexSamples"/>.</summary>
    public static SparseRow[] SampleIndex(SparseIndex index) =>
        [.. index.Rows.DistinctBy(static row => row.Position / SampleIntervalBytes)];

    /// <summary>See <see cref="PartitionLog.LimitBytes"/>. The caller must hold the log's lock.</summary>
    public static LogIndex Limit(LogState state, LogIndex from, LogIndex last, long bytesMax)
    {
        var (next, room) = (from, (double)bytesMax);
        while (next <= last)
        {
            var (end, bytesPerIndex) = RangeAt(state, next);
            var count = (long)Math.Clamp(room / bytesPerIndex, 0, end - next);
            next += count;
            room -= count * bytesPerIndex;
            if (next < end || count == 0)
                break;
        }

        return LogIndex.Min(last, LogIndex.Max(from, next - 1));
    }

    /// <summary>
    /// Returns the first known position after an index, and the average bytes per index since the previous known
    /// position.
    /// </summary>
    private static (LogIndex End, double BytesPerIndex) RangeAt(LogState state, LogIndex index)
    {
        var at = LogState.FindSegment(state.Segments, index);
        var segment = state.Segments[at];
        var (start, startPosition) = (segment.FirstIndex, 0L);
        var (end, endPosition) = (
            at + 1 < state.Segments.Length ? state.Segments[at + 1].FirstIndex : state.LastIndex + 1,
            segment.LogicalBytes
        );
        if (!segment.IsRewritten)
            return (end, Math.Max(EntryHeader.Length, endPosition / Math.Max(1, end - start)));
        foreach (var row in segment.IndexSamples)
        {
            if (row.Index >= end)
                break;
            if (row.Index <= index)
                (start, startPosition) = (row.Index, row.Position);
            else
                (end, endPosition) = (row.Index, row.Position);
        }

        return (end, (double)Math.Max(1, endPosition - startPosition) / Math.Max(1, end - start));
    }
}

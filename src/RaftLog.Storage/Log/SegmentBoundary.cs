using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>The metadata of one segment, for retention.</summary>
/// <param name="FirstIndex">Its first index: where the log would start if the segments before were trimmed.</param>
/// <param name="BaseOffset">The offset of its first record.</param>
/// <param name="Bytes">The size in bytes, including pending writes.</param>
/// <param name="MaxTimestampMs">
/// The largest record timestamp in it, in ms since the Unix epoch; -1 when it holds no records.
/// </param>
/// <param name="LastAppendTimeMs">The append time of its last entry; -1 when it is empty.</param>
public readonly record struct SegmentBoundary(
    LogIndex FirstIndex,
    Offset BaseOffset,
    long Bytes,
    long MaxTimestampMs,
    long LastAppendTimeMs
)
{
    /// <summary>
    /// The time from which retention measures the segment's age, in ms since the Unix epoch; -1 if unknown. This is the
    /// newest record timestamp, where a record without a timestamp uses its append time.
    /// </summary>
    public long NewestTimeMs { get; init; } = -1;

    /// <summary>True if the segment starts with a snapshot, so the log may be trimmed to it.</summary>
    public bool HasSnapshot { get; init; }

    /// <summary>The segment's creation time on this replica, in ms since the Unix epoch; 0 if unknown.</summary>
    public long CreatedTimeMs { get; init; }

    /// <summary>True if compaction or a repair wrote this segment to replace others.</summary>
    public bool IsRewritten { get; init; }

    internal static SegmentBoundary[] Of(Segment[] segments)
    {
        var boundaries = new SegmentBoundary[segments.Length];
        var nextCreatedMs = long.MaxValue;
        for (var i = boundaries.Length - 1; i >= 0; i--)
        {
            var segment = segments[i];
            boundaries[i] = new SegmentBoundary(
                segment.FirstIndex,
                segment.BaseOffset,
                segment.LogicalBytes,
                segment.MaxTimestampMs,
                segment.LastAppendTimeMs
            )
            {
                NewestTimeMs = segment.NewestTimeMs(nextCreatedMs),
                HasSnapshot = segment.HasSnapshot,
                CreatedTimeMs = segment.CreatedTimeMs,
                IsRewritten = segment.IsRewritten,
            };
            if (segment.CreatedTimeMs > 0)
                nextCreatedMs = Math.Min(nextCreatedMs, segment.CreatedTimeMs);
        }

        return boundaries;
    }
}

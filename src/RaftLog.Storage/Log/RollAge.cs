using System.Numerics;
using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>The age at which a segment is closed.</summary>
internal static class RollAge
{
    /// <summary>
    /// A segment spans so much of its records' own time, as in Kafka: what is imported is kept apart by its age. Where records have no time, the
    /// wall clock counts, also when it has been put back by as much since.
    /// </summary>
    public static bool IsReached(Segment active, RaftGroupId group, LogOptions options, long? timestampMs, long nowMs)
    {
        var ageMs = options.SegmentAge.TotalMilliseconds - JitterMs(active, group, options);
        if (active.FirstTimestampMs is not { } firstMs || firstMs < 0)
            return active.CreatedTimeMs > 0 && nowMs > 0 && Math.Abs(nowMs - active.CreatedTimeMs) > ageMs;
        return timestampMs is { } newestMs && (newestMs >= 0 ? newestMs : nowMs) - firstMs > ageMs;
    }

    /// <summary>Another part of the jitter for each segment, and the same on every replica whose segments begin alike.</summary>
    private static double JitterMs(Segment segment, RaftGroupId group, LogOptions options)
    {
        var maxMs = (ulong)Math.Min(options.SegmentJitter.TotalMilliseconds, options.SegmentAge.TotalMilliseconds);
        if (maxMs == 0) return 0;
        var seed = (uint)(group.TopicId.GetHashCode() ^ group.Partition);
        return BitOperations.Crc32C(seed, (ulong)segment.FirstIndex.Value) % maxMs;
    }
}

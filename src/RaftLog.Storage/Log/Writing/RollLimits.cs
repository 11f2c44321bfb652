using System.Numerics;
using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Writing;

/// <summary>The size, index size and age at which a segment is closed.</summary>
internal static class RollLimits
{
    /// <summary>See <see cref="PartitionLog.ShouldRollBefore"/>.</summary>
    public static bool AreReached(
        Segment active,
        RaftGroupId group,
        LogOptions options,
        long payloadBytes,
        long? timestampMs,
        long nowMs
    ) =>
        active.LogicalBytes + EntryHeader.Length + payloadBytes > options.SegmentBytes
        || active.Index?.EncodedBytes >= options.SegmentIndexBytes
        || IsOld(active, group, options, timestampMs, nowMs);

    /// <summary>
    /// True if the segment is old enough to roll. As in Kafka, age is measured in record timestamps, so imported data
    /// is split by its original time. Without timestamps the wall clock is used, and a backward jump also counts.
    /// </summary>
    private static bool IsOld(Segment active, RaftGroupId group, LogOptions options, long? timestampMs, long nowMs)
    {
        // Otherwise an idle partition would get an empty segment from every election or command after segment.ms.
        if (options.AgesOnlyWithRecords && active.FirstTimestampMs is null && timestampMs is null)
            return false;
        var ageMs = options.SegmentAge.TotalMilliseconds - JitterMs(active, group, options);
        if (active.FirstTimestampMs is not { } firstMs || firstMs < 0)
            return active.CreatedTimeMs > 0 && nowMs > 0 && Math.Abs(nowMs - active.CreatedTimeMs) > ageMs;
        return timestampMs is { } newestMs
            && (newestMs >= 0 ? newestMs : nowMs) - firstMs > ageMs
            && Math.Abs(nowMs - active.CreatedTimeMs) >= Math.Min(ageMs, options.SegmentLifetimeMin.TotalMilliseconds);
    }

    /// <summary>
    /// Returns a pseudo-random jitter per segment, which is the same on all replicas whose segment has the same first
    /// index.
    /// </summary>
    private static double JitterMs(Segment segment, RaftGroupId group, LogOptions options)
    {
        var maxMs = (ulong)Math.Min(options.SegmentJitter.TotalMilliseconds, options.SegmentAge.TotalMilliseconds);
        if (maxMs == 0)
            return 0;
        var seed = (uint)(group.TopicId.GetHashCode() ^ group.Partition);
        return BitOperations.Crc32C(seed, (ulong)segment.FirstIndex.Value) % maxMs;
    }
}

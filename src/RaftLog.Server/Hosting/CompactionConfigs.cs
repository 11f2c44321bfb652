using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Compaction;

namespace RaftLog.Server.Hosting;

/// <summary>Kafka's configs of compaction, as partitions and the cleaner take them.</summary>
internal static class CompactionConfigs
{
    private const int KeyMapBytesMin = 1 << 20;

    /// <summary>About 50,000 committed offsets.</summary>
    private const int InternalSegmentBytesMax = 4 << 20;

    private const long InternalDeleteRetentionMsMax = 5 * 60_000;

    /// <summary>
    /// A new coordinator reads all of its partition before it answers, so an internal topic keeps little that compaction may not touch: the segment
    /// that is written to, and one marker for each recent transaction. Kafka's defaults, which existing topics have stored, would make that gigabytes.
    /// </summary>
    internal static TopicSettings ForQuickLoads(TopicImage topic, TopicSettings settings, int formatLevel)
    {
        if (!topic.IsInternal || formatLevel < ClusterFeatures.CompactionLevel) return settings;
        var retentionMsMax = topic.Configs.ContainsKey(TopicConfigs.DeleteRetentionMs) ? long.MaxValue : InternalDeleteRetentionMsMax;
        return settings with
        {
            SegmentBytes = Math.Min(settings.SegmentBytes, InternalSegmentBytesMax),
            DeleteRetentionMs = Math.Min(settings.DeleteRetentionMs, retentionMsMax),
        };
    }

    /// <summary>Null when the topic is not compacted, or some broker could not read the outcome.</summary>
    internal static CompactionSettings? OfTopic(TopicSettings topic, int formatLevel)
    {
        if (formatLevel < ClusterFeatures.CompactionLevel || !topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact)) return null;
        return new CompactionSettings
        {
            DeleteRetentionMs = topic.DeleteRetentionMs,
            MinLagMs = topic.MinCompactionLagMs,
            MaxLagMs = topic.MaxCompactionLagMs,
            MinDirtyRatio = topic.MinCleanableDirtyRatio,
        };
    }

    /// <summary>Kafka sets these no bounds, and earlier releases stored any value: what makes no sense counts as the nearest that does.</summary>
    internal static CleanerOptions OfBroker(BrokerSettings broker, int keyMapBytesMax) => new()
    {
        Interval = TimeSpan.FromMilliseconds(Math.Min(broker.LogCleanerBackoffMs, int.MaxValue)),
        KeyMapBytes = (int)Math.Clamp(broker.LogCleanerDedupeBufferSize, KeyMapBytesMin, keyMapBytesMax),
        BytesPerSecond = broker.LogCleanerIoMaxBytesPerSecond is > 0 and < double.MaxValue and var rate ? rate : double.MaxValue,
        IsPaused = broker.LogCleanerThreads == 0,
    };
}

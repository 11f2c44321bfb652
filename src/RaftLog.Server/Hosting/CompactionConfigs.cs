using RaftLog.Coordination.Configs;
using RaftLog.Replication.Compaction;

namespace RaftLog.Server.Hosting;

/// <summary>Kafka's configs of compaction, as partitions and the cleaner take them.</summary>
internal static class CompactionConfigs
{
    private const int KeyMapBytesMin = 1 << 20;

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
    internal static CleanerOptions OfBroker(BrokerSettings broker) => new()
    {
        Interval = TimeSpan.FromMilliseconds(Math.Min(broker.LogCleanerBackoffMs, int.MaxValue)),
        KeyMapBytes = (int)Math.Clamp(broker.LogCleanerDedupeBufferSize, KeyMapBytesMin, int.MaxValue),
        BytesPerSecond = broker.LogCleanerIoMaxBytesPerSecond is > 0 and < double.MaxValue and var rate ? rate : double.MaxValue,
        IsPaused = broker.LogCleanerThreads == 0,
    };
}

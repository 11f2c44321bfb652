using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>Limits Kafka's compaction configs to values that the cleaner can work with.</summary>
internal static class CompactionConfigs
{
    private const int KeyMapBytesMin = 1 << 20;

    /// <summary>The maximum segment size of an internal topic. It holds about 50,000 committed offsets.</summary>
    private const int InternalSegmentBytesMax = 4 << 20;

    private const long InternalDeleteRetentionMsMax = 5 * 60_000;

    /// <summary>
    /// Caps the segment size and delete retention of internal topics. A new coordinator must read its whole partition,
    /// including the data that compaction cannot remove: the active segment and one marker per recent transaction.
    /// Existing topics have Kafka's defaults stored in their configs, and with those defaults that data could be
    /// gigabytes.
    /// </summary>
    internal static TopicSettings CapInternalTopicSettings(TopicImage topic, TopicSettings settings)
    {
        if (!topic.IsInternal)
            return settings;
        var retentionMsMax = topic.Configs.ContainsKey(TopicConfigs.DeleteRetentionMs)
            ? long.MaxValue
            : InternalDeleteRetentionMsMax;
        // Retention must never delete schemas, even if a client created or altered their topic.
        return settings
            .With(
                TopicConfigs.CleanupPolicy,
                topic.Name == TopicNames.Schemas ? CleanupPolicy.Compact : settings.CleanupPolicy
            )
            .With(TopicConfigs.SegmentBytes, Math.Min(settings.Get(TopicConfigs.SegmentBytes), InternalSegmentBytesMax))
            .With(
                TopicConfigs.DeleteRetentionMs,
                Math.Min(settings.Get(TopicConfigs.DeleteRetentionMs), retentionMsMax)
            );
    }

    /// <summary>
    /// Clamps the values to usable ranges, because Kafka does not bound them and earlier releases stored any value.
    /// </summary>
    internal static CleanerOptions OfBroker(BrokerSettings broker, int keyMapBytesMax) =>
        new()
        {
            Interval = TimeSpan.FromMilliseconds(Math.Min(broker.LogCleanerBackoffMs, int.MaxValue)),
            KeyMapBytes = (int)Math.Clamp(broker.LogCleanerDedupeBufferSize, KeyMapBytesMin, keyMapBytesMax),
            BytesPerSecond = broker.LogCleanerIoMaxBytesPerSecond is > 0 and < double.MaxValue and var rate
                ? rate
                : double.MaxValue,
            IsPaused = broker.LogCleanerThreads == 0,
        };
}

using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Settings;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Converts Kafka's tiered storage configs to partition settings.</summary>
internal static class TieringConfigs
{
    /// <summary>The default segment size with local retention, which frees the disk in whole segments.</summary>
    private const int SegmentBytes = 128 << 20;

    internal static PartitionSettings WithTiering(
        this PartitionSettings settings,
        ConfigLookup configs,
        MetadataImage image,
        TopicImage topic
    )
    {
        if (!configs.HasObjectStore)
            return settings;
        var tiering = Of(configs, image, topic);

        var hasSmallSegments =
            tiering is { Uploads: true } and not { LocalRetentionBytes: null, LocalRetentionMs: null }
            && configs.TopicConfig(image, topic, TopicConfigs.SegmentBytes.Definition).Source == ConfigSource.Default;
        return settings with
        {
            Tiering = tiering,
            SegmentBytes = Math.Min(settings.SegmentBytes, hasSmallSegments ? SegmentBytes : int.MaxValue),
        };
    }

    internal static TieringSettings Of(ConfigLookup configs, MetadataImage image, TopicImage topic) =>
        Of(configs.TopicSettings(image, topic), topic);

    internal static TieringSettings Of(TopicSettings settings, TopicImage topic)
    {
        // Internal topics ignore the broker's default, because a restore without group offsets would be of little use.
        var isEnabled =
            IsRestorable(topic)
            && (
                settings.Get(TopicConfigs.RemoteStorageEnable)
                || (topic.IsInternal && !topic.Configs.ContainsKey(TopicConfigs.RemoteStorageEnable))
            );

        // Other partitions may be uploaded first, and their records are unreadable without their schemas.
        return new TieringSettings(settings, isEnabled) { UploadsAtOnce = topic.Name == TopicNames.Schemas };
    }

    /// <summary>False for the transaction state, because no transaction is open after a restore.</summary>
    internal static bool IsRestorable(TopicImage topic) => topic.Name != TopicNames.TransactionState;
}

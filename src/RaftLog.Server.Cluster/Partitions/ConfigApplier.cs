using RaftLog.Coordination.Metadata;
using RaftLog.Replication;
using RaftLog.Replication.Settings;
using RaftLog.Server.Cluster.Backup;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>
/// Applies broker and topic configs to the local replicas. Runs on the <see cref="PartitionApplier"/> loop.
/// </summary>
internal sealed class ConfigApplier(ReplicationHost host, ConfigLookup configs)
{
    internal static bool ConfigsDiffer(MetadataImage before, MetadataImage image) =>
        !ReferenceEquals(before.TopicsById, image.TopicsById) || DefaultsDiffer(before, image);

    internal void ConfigureHost(MetadataImage image, int keyMapBytesMax)
    {
        var broker = configs.BrokerSettings(image);
        host.ThrottleCatchUp(broker.LeaderReplicationThrottledRate);
        host.ExpireProducersAfter(TimeSpan.FromMilliseconds(broker.ProducerIdExpirationMs));
        host.RetentionInterval = TimeSpan.FromMilliseconds(Math.Min(broker.LogRetentionCheckIntervalMs, int.MaxValue));
        host.Cleaner.Options = CompactionConfigs.OfBroker(broker, keyMapBytesMax);
    }

    /// <summary>Compares settings by topic, because every leader report changes the image.</summary>
    internal void ConfigurePartitions(MetadataImage before, MetadataImage image)
    {
        foreach (var (id, topic) in image.TopicsById)
        {
            if (
                !before.TopicsById.TryGetValue(id, out var old)
                || (ReferenceEquals(old, topic) && !DefaultsDiffer(before, image))
            )
                continue;
            var settings = PartitionSettingsOf(image, topic);
            if (settings == PartitionSettingsOf(before, old))
                continue;
            foreach (var partition in topic.Partitions)
            {
                if (host.TryGet(topic.GroupOf(partition.Index), out var open) && settings != open.Settings)
                    open.Configure(settings);
            }
        }
    }

    internal PartitionSettings PartitionSettingsOf(MetadataImage image, TopicImage topic)
    {
        var capped = CompactionConfigs.CapInternalTopicSettings(topic, configs.TopicSettings(image, topic));
        return new PartitionSettings(capped)
        {
            IsInternal = topic.IsInternal,
            IsMirrored = topic.IsMirrored,
            RecoveredAtMs = topic.RecoveredAtMs,
        }.WithTiering(configs, image, topic);
    }

    private static bool DefaultsDiffer(MetadataImage before, MetadataImage image) =>
        !ReferenceEquals(before.BrokerConfigs, image.BrokerConfigs)
        || !ReferenceEquals(before.DefaultBrokerConfigs, image.DefaultBrokerConfigs);
}

using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Logs topic creations, changes and deletions, with the requesting client. Only the broker that executed the request
/// logs it.
/// </summary>
/// <param name="configs">Provides each topic's cleanup policy.</param>
internal sealed class TopicChangeLogger(ILogger logger, ConfigLookup configs)
{
    /// <summary>The requester name logged when a coordinator creates its internal topic.</summary>
    internal const string InternalRequester = "the cluster itself";

    internal static string NameOf(IAuthorizableRequest context) =>
        context.ClientId.Length == 0
            ? $"a client at {context.Client.Address}"
            : $"client '{LoggedId.Of(context.ClientId)}' at {context.Client.Address}";

    internal void Created(MetadataImage after, string name, string requestedBy)
    {
        if (!after.TryGetTopic(name, out var topic))
            return;
        Log.TopicCreated(logger, name, topic.Partitions.Length, topic.ReplicationFactor, requestedBy);
        WarnIfWitnessMissing(after, topic.Name, topic.Partitions);
        if (AwaitsCompaction(after, topic))
            WarnCompactionDelayed(after, topic);
    }

    /// <summary>Logs an increase in a topic's partition count, if there was one.</summary>
    internal void PartitionsAdded(MetadataImage before, MetadataImage after, string name, string requestedBy)
    {
        if (
            !before.TryGetTopic(name, out var old)
            || !after.TryGetTopic(old.Id, out var topic)
            || topic.Partitions.Length <= old.Partitions.Length
        )
            return;
        Log.TopicGrown(
            logger,
            name,
            old.Partitions.Length,
            topic.Partitions.Length,
            topic.ReplicationFactor,
            requestedBy
        );
        WarnIfWitnessMissing(after, name, topic.Partitions.Skip(old.Partitions.Length));
    }

    internal void Deleted(MetadataImage before, Guid id, string requestedBy)
    {
        if (before.TryGetTopic(id, out var topic))
            Log.TopicDeleted(logger, topic.Name, topic.Partitions.Length, topic.ReplicationFactor, requestedBy);
    }

    /// <summary>Warns if a config change enabled compaction before the cluster supports it.</summary>
    internal void Altered(MetadataImage before, MetadataImage after, string name)
    {
        if (!after.TryGetTopic(name, out var topic) || !AwaitsCompaction(after, topic))
            return;
        if (!before.TryGetTopic(topic.Id, out var old) || !AwaitsCompaction(before, old))
            WarnCompactionDelayed(after, topic);
    }

    /// <summary>
    /// True for a compacted topic while the format level is too low for compaction. Internal topics are excluded
    /// because their coordinators log their own warning.
    /// </summary>
    private bool AwaitsCompaction(MetadataImage image, TopicImage topic) =>
        image.FormatLevel < ClusterFeatures.CompactionLevel
        && !topic.IsInternal
        && configs.TopicSettings(image, topic).CleanupPolicy.HasFlag(CleanupPolicy.Compact);

    /// <summary>
    /// Warns about partitions created without a required witness (ADR 0012), unless the format level does not support
    /// witnesses.
    /// </summary>
    private void WarnIfWitnessMissing(MetadataImage image, string topic, IEnumerable<PartitionImage> created)
    {
        if (
            image.FormatLevel < ClusterFeatures.WitnessLevel
            || created.FirstOrDefault(static partition => partition.LacksWitness) is not { } partition
        )
            return;
        Log.NoWitness(logger, topic, partition.Replicas.Length, partition.Replicas.Length / 2);
    }

    private void WarnCompactionDelayed(MetadataImage image, TopicImage topic) =>
        Log.CompactionWaits(
            logger,
            topic.Name,
            configs.TopicSettings(image, topic).DropsSegmentsByRetention
                ? "old records are deleted by retention.ms and retention.bytes, including the latest record of a key"
                : "every record is kept"
        );
}

using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Observability;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Logs which topics are created, altered and deleted, and which client asked for it. Only the broker that carried the request out logs it.
/// </summary>
/// <param name="logger">The log.</param>
/// <param name="configs">Says which topics are to be compacted.</param>
internal sealed class TopicNews(ILogger logger, ConfigLookup configs)
{
    /// <summary>Who asks when no client does: a coordinator that needs its topic.</summary>
    internal const string Ourselves = "the cluster itself";

    /// <summary>A client as the log names it.</summary>
    internal static string NameOf(RequestContext context) =>
        context.ClientId.Length == 0 ? $"a client at {context.Client.Address}" : $"client '{LoggedId.Of(context.ClientId)}' at {context.Client.Address}";

    /// <summary>A topic is there that was not.</summary>
    internal void Created(MetadataImage after, string name, string askedBy)
    {
        if (!after.TryGetTopic(name, out var topic)) return;
        Log.TopicCreated(logger, name, topic.Partitions.Length, topic.ReplicationFactor, askedBy);
        TellOfWitnesses(after, topic.Name, topic.Partitions);
        if (AwaitsCompaction(after, topic)) TellOfCompaction(after, topic);
    }

    /// <summary>A topic may have more partitions than before.</summary>
    internal void Grown(MetadataImage before, MetadataImage after, string name, string askedBy)
    {
        if (!before.TryGetTopic(name, out var old) || !after.TryGetTopic(old.Id, out var topic) || topic.Partitions.Length <= old.Partitions.Length) return;
        Log.TopicGrown(logger, name, old.Partitions.Length, topic.Partitions.Length, topic.ReplicationFactor, askedBy);
        TellOfWitnesses(after, name, topic.Partitions.Skip(old.Partitions.Length));
    }

    /// <summary>A topic is there no more.</summary>
    internal void Deleted(MetadataImage before, Guid id, string askedBy)
    {
        if (before.TryGetTopic(id, out var topic)) Log.TopicDeleted(logger, topic.Name, topic.Partitions.Length, topic.ReplicationFactor, askedBy);
    }

    /// <summary>A topic's configs may have changed.</summary>
    internal void Altered(MetadataImage before, MetadataImage after, string name)
    {
        if (!after.TryGetTopic(name, out var topic) || !AwaitsCompaction(after, topic)) return;
        if (!before.TryGetTopic(topic.Id, out var old) || !AwaitsCompaction(before, old)) TellOfCompaction(after, topic);
    }

    /// <summary>Some broker could not read a compacted log. Of internal topics their coordinators tell.</summary>
    private bool AwaitsCompaction(MetadataImage image, TopicImage topic) =>
        image.FormatLevel < ClusterFeatures.CompactionLevel && !topic.IsInternal && configs.TopicSettings(image, topic).CleanupPolicy.HasFlag(CleanupPolicy.Compact);

    /// <summary>Partitions that were created without the witness that they need (ADR 0012). Below its format level none is expected.</summary>
    private void TellOfWitnesses(MetadataImage image, string topic, IEnumerable<PartitionImage> created)
    {
        if (image.FormatLevel < ClusterFeatures.WitnessLevel || created.FirstOrDefault(static partition => partition.LacksWitness) is not { } partition) return;
        Log.NoWitness(logger, topic, partition.Replicas.Length, partition.Replicas.Length / 2);
    }

    private void TellOfCompaction(MetadataImage image, TopicImage topic) => Log.CompactionWaits(
        logger,
        topic.Name,
        configs.TopicSettings(image, topic).DropsSegmentsByRetention
            ? "old records are deleted by retention.ms and retention.bytes, also the latest of a key"
            : "every record is kept");
}

using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Logs topic creations, changes and deletions, with the requesting client. Only the broker that executed the request
/// logs it.
/// </summary>
internal sealed class TopicChangeLogger(ILogger logger)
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
        WarnIfWitnessMissing(topic.Name, topic.Partitions);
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
        WarnIfWitnessMissing(name, topic.Partitions.Skip(old.Partitions.Length));
    }

    internal void Deleted(MetadataImage before, Guid id, string requestedBy)
    {
        if (before.TryGetTopic(id, out var topic))
            Log.TopicDeleted(logger, topic.Name, topic.Partitions.Length, topic.ReplicationFactor, requestedBy);
    }

    /// <summary>Warns about partitions created without a required witness (ADR 0012).</summary>
    private void WarnIfWitnessMissing(string topic, IEnumerable<PartitionImage> created)
    {
        if (created.FirstOrDefault(static partition => partition.LacksWitness) is { } partition)
            Log.NoWitness(logger, topic, partition.Replicas.Length, partition.Replicas.Length / 2);
    }
}

using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Cluster.Recovery;

/// <summary>
/// Replicas on this broker that the metadata does not list, because a recovery lost the entries that created them (ADR
/// 0030). Their records are kept.
/// </summary>
internal static partial class UnknownReplicas
{
    /// <summary>
    /// Lists the partitions, such as <c>orders-0</c>, that have a replica folder in the data directory, but that
    /// <paramref name="image"/> neither contains nor records as deleted.
    /// </summary>
    internal static IEnumerable<string> List(IDisk disk, MetadataImage image)
    {
        var counts = image.TopicsById.Values.ToDictionary(
            static topic => topic.Id.ToKafkaString(),
            static topic => topic.Partitions.Length
        );
        foreach (var id in image.DeletedTopics.Keys)
            counts[id.ToKafkaString()] = int.MaxValue;
        return disk.ListDirectories("")
            .Select(static folder => ReplicaFolder().Match(folder))
            .Where(match =>
                match.Success
                && int.Parse(match.Groups["partition"].ValueSpan, CultureInfo.InvariantCulture)
                    >= counts.GetValueOrDefault(match.Groups["id"].Value)
            )
            .Select(static match => match.Groups["name"].Value);
    }

    /// <summary>
    /// Reports the folders of unknown topics, and quarantines the unknown partitions of known topics. Blocks the
    /// calling thread.
    /// </summary>
    /// <param name="host">This broker's replicas.</param>
    /// <param name="image">Metadata that is no older than this broker's registration.</param>
    /// <param name="tryApply">Runs a step for one partition, and logs a failure.</param>
    internal static void Sweep(
        ReplicationHost host,
        MetadataImage image,
        Action<TopicImage, int, Action> tryApply,
        ILogger logger
    )
    {
        var unknown = host.ListReplicas()
            .Where(group => group != RaftGroupId.ClusterMetadata && !image.TryGetPartition(group, out _))
            .ToList();
        foreach (var group in unknown)
        {
            if (!image.TryGetTopic(group.TopicId, out var topic))
                continue;

            // If the operator creates this partition again, the new partition gets the same folder but different
            // voters. Those voters would overwrite the old log.
            tryApply(topic, group.Partition, () =>
            {
                if (host.UncleanRecovery.QuarantineUnknown(group, new TopicPartition(topic.Name, group.Partition)))
                    RecoveryLog.UnknownPartition(logger, topic.Name, group.Partition);
            });
        }

        foreach (var topicId in unknown.Select(static group => group.TopicId).Distinct())
        {
            if (
                !image.TopicsById.ContainsKey(topicId)
                && !image.DeletedTopics.ContainsKey(topicId)
                && host.UncleanRecovery.ListFolders(topicId) is { Count: > 0 } folders
            )
                RecoveryLog.UnknownTopic(logger, string.Join(", ", folders));
        }
    }

    [GeneratedRegex(@"^(?<name>.+-(?<partition>[0-9]{1,9}))\.(?<id>[\w-]{22})$")]
    private static partial Regex ReplicaFolder();
}

using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A topic to create.</summary>
/// <param name="Name">The topic name.</param>
/// <param name="Partitions">The number of partitions. Defaults to num.partitions.</param>
/// <param name="ReplicationFactor">The replication factor. Defaults to default.replication.factor.</param>
/// <param name="Configs">The topic configs, keyed by their Kafka names.</param>
/// <param name="DryRun">True to only validate the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TopicCreation(
    string Name,
    int? Partitions = null,
    short? ReplicationFactor = null,
    IReadOnlyDictionary<string, string>? Configs = null,
    bool DryRun = false
);

/// <summary>A topic that was created, or would be.</summary>
/// <param name="Name">The topic name.</param>
/// <param name="Partitions">The number of partitions; null without DescribeConfigs on the topic.</param>
/// <param name="ReplicationFactor">The replication factor; null without DescribeConfigs on the topic.</param>
/// <param name="IsApplied">False after a dry run.</param>
internal sealed record TopicReceipt(string Name, int? Partitions, int? ReplicationFactor, bool IsApplied);

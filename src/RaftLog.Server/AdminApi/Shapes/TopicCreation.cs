using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A topic to create.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Partitions">Without it, num.partitions.</param>
/// <param name="ReplicationFactor">Without it, default.replication.factor.</param>
/// <param name="Configs">Its configs, by Kafka's names.</param>
/// <param name="DryRun">True only checks.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TopicCreation(
    string Name, int? Partitions = null, short? ReplicationFactor = null, IReadOnlyDictionary<string, string>? Configs = null, bool DryRun = false);

/// <summary>A topic that was created, or would be.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Partitions">How many partitions; null without DescribeConfigs on it.</param>
/// <param name="ReplicationFactor">How many copies; null likewise.</param>
/// <param name="IsApplied">False after a dry run.</param>
internal sealed record TopicReceipt(string Name, int? Partitions, int? ReplicationFactor, bool IsApplied);

namespace RaftLog.Client;

/// <summary>A topic to be created.</summary>
/// <param name="Name">1 to 249 letters, digits, dots, underscores and hyphens.</param>
public sealed record NewTopic(string Name)
{
    /// <summary>The number of partitions; null for the cluster default.</summary>
    public int? Partitions { get; init; }

    /// <summary>The number of replicas per partition; null for the cluster default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Topic config overrides, keyed by Kafka name, such as <c>cleanup.policy</c>.</summary>
    public IDictionary<string, string> Config { get; init; } = new Dictionary<string, string>();
}

namespace RaftLog.Client;

/// <summary>A topic and its partitions.</summary>
public sealed record TopicDescription
{
    /// <summary>The topic name.</summary>
    public string Name { get; init; } = "";

    /// <summary>The unique topic id; empty if the broker does not support topic ids.</summary>
    public Guid Id { get; init; }

    /// <summary>The partitions, indexed by partition number.</summary>
    public IReadOnlyList<PartitionDescription> Partitions { get; init; } = [];

    /// <summary>True for a topic that stores the brokers' internal state.</summary>
    public bool IsInternal { get; init; }
}

namespace RaftLog.Client;

/// <summary>A topic and its partitions.</summary>
public sealed record TopicDescription
{
    /// <summary>Its name.</summary>
    public string Name { get; init; } = "";

    /// <summary>Its id, which no other topic ever has; zero when the broker has no ids.</summary>
    public Guid Id { get; init; }

    /// <summary>By their number.</summary>
    public IReadOnlyList<PartitionDescription> Partitions { get; init; } = [];

    /// <summary>True when brokers keep their own state in it.</summary>
    public bool IsInternal { get; init; }
}

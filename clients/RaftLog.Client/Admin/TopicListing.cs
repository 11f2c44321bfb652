namespace RaftLog.Client;

/// <summary>A topic in a list.</summary>
public sealed record TopicListing
{
    /// <summary>The topic name.</summary>
    public string Name { get; init; } = "";

    /// <summary>The unique topic id; empty if the broker does not support topic ids.</summary>
    public Guid Id { get; init; }

    /// <summary>The number of partitions.</summary>
    public int Partitions { get; init; }

    /// <summary>True for a topic that stores the brokers' internal state.</summary>
    public bool IsInternal { get; init; }
}

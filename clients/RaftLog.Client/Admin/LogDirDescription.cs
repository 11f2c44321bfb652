namespace RaftLog.Client;

/// <summary>A directory in which a broker keeps records.</summary>
public sealed record LogDirDescription
{
    /// <summary>Its path on the broker's machine.</summary>
    public string Path { get; init; } = "";

    /// <summary>True when the broker cannot use it.</summary>
    public bool IsOffline { get; init; }

    /// <summary>The size of its volume; null when the broker does not say.</summary>
    public long? TotalBytes { get; init; }

    /// <summary>What is free there; null when the broker does not say.</summary>
    public long? UsableBytes { get; init; }

    /// <summary>What is in it.</summary>
    public IReadOnlyDictionary<TopicPartition, ReplicaDescription> Replicas { get; init; } = new Dictionary<TopicPartition, ReplicaDescription>();
}

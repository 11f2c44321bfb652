namespace RaftLog.Client;

/// <summary>A broker's log directory.</summary>
public sealed record LogDirDescription
{
    /// <summary>The path on the broker's machine.</summary>
    public string Path { get; init; } = "";

    /// <summary>True if the broker cannot use the directory.</summary>
    public bool IsOffline { get; init; }

    /// <summary>The size of the volume; null if the broker does not report it.</summary>
    public long? TotalBytes { get; init; }

    /// <summary>The free space on the volume; null if the broker does not report it.</summary>
    public long? UsableBytes { get; init; }

    /// <summary>The replicas stored in the directory.</summary>
    public IReadOnlyDictionary<TopicPartition, ReplicaDescription> Replicas { get; init; } =
        new Dictionary<TopicPartition, ReplicaDescription>();
}

namespace RaftLog.Primitives;

/// <summary>One line of the account of a volume. The optional details describe the topic's largest partition.</summary>
/// <param name="Kind">The use.</param>
/// <param name="Bytes">The size. For records it includes an estimate of their indexes.</param>
/// <param name="Files">The number of inodes.</param>
public sealed record DiskHolder(DiskHolderKind Kind, long Bytes, long Files)
{
    /// <summary>The largest partition; null if the files belong to no topic.</summary>
    public TopicPartition? Partition { get; init; }

    /// <summary>The exclusive end of the held offsets.</summary>
    public Offset End { get; init; }

    /// <summary>The share group with the oldest unfinished record; null if this replica knows none.</summary>
    public string? Group { get; init; }

    /// <summary>The reason that uncompacted records stay.</summary>
    public CompactionObstacle Obstacle { get; init; }
}

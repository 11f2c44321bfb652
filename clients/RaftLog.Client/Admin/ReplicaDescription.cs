namespace RaftLog.Client;

/// <summary>One broker's copy of a partition.</summary>
public sealed record ReplicaDescription
{
    /// <summary>The size on disk.</summary>
    public long Bytes { get; init; }

    /// <summary>The number of offsets by which the replica trails the high watermark known to its broker.</summary>
    public long OffsetLag { get; init; }
}

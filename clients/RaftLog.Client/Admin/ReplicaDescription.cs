namespace RaftLog.Client;

/// <summary>One broker's copy of a partition.</summary>
public sealed record ReplicaDescription
{
    /// <summary>What it takes on disk.</summary>
    public long Bytes { get; init; }

    /// <summary>How many offsets it is behind the high watermark, as far as its broker knows.</summary>
    public long OffsetLag { get; init; }
}

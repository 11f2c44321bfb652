namespace RaftLog.Client;

/// <summary>A partition on its way to other brokers.</summary>
public sealed record Reassignment
{
    /// <summary>All brokers that have a replica meanwhile.</summary>
    public IReadOnlyList<int> Replicas { get; init; } = [];

    /// <summary>Those that are being filled.</summary>
    public IReadOnlyList<int> Adding { get; init; } = [];

    /// <summary>Those that lose theirs at the end.</summary>
    public IReadOnlyList<int> Removing { get; init; } = [];
}

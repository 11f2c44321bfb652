namespace RaftLog.Client;

/// <summary>A partition reassignment in progress.</summary>
public sealed record Reassignment
{
    /// <summary>All brokers that host a replica during the reassignment.</summary>
    public IReadOnlyList<int> Replicas { get; init; } = [];

    /// <summary>The brokers whose replicas are being added.</summary>
    public IReadOnlyList<int> Adding { get; init; } = [];

    /// <summary>The brokers whose replicas are removed when the reassignment completes.</summary>
    public IReadOnlyList<int> Removing { get; init; } = [];
}

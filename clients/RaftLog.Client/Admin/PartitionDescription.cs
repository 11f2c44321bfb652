namespace RaftLog.Client;

/// <summary>A partition's leader and replicas.</summary>
public sealed record PartitionDescription
{
    /// <summary>The leader's broker id, or -1 if there is no leader.</summary>
    public int Leader { get; init; } = -1;

    /// <summary>The broker ids of the assigned replicas.</summary>
    public IReadOnlyList<int> Replicas { get; init; } = [];

    /// <summary>The broker ids of the in-sync replicas (ISR).</summary>
    public IReadOnlyList<int> InSyncReplicas { get; init; } = [];
}

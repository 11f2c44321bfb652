namespace RaftLog.Client.Metadata;

/// <summary>A partition's cached metadata.</summary>
/// <param name="Leader">The leader's node id; -1 while there is none.</param>
/// <param name="LeaderEpoch">The leader epoch; -1 if not reported.</param>
/// <param name="Replicas">The assigned replicas.</param>
/// <param name="InSyncReplicas">The ISR.</param>
internal sealed record PartitionView(
    int Leader,
    int LeaderEpoch,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> InSyncReplicas
);

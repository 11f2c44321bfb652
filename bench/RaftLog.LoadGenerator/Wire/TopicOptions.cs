namespace RaftLog.LoadGenerator.Wire;

/// <summary>Options for creating a topic.</summary>
/// <param name="Partitions">The partition count.</param>
/// <param name="Configs">Topic configs that differ from the system's defaults.</param>
internal sealed record TopicOptions(int Partitions, IReadOnlyDictionary<string, string> Configs)
{
    /// <summary>The replicas of each partition, preferred leader first; null for the cluster's default.</summary>
    internal IReadOnlyList<int>? Replicas { get; init; }

    /// <summary>Whether the brokers are reached by TLS.</summary>
    internal bool IsTls { get; init; }
}

namespace RaftLog.LoadGenerator.Wire;

/// <summary>How a topic is made.</summary>
/// <param name="Partitions">How many.</param>
/// <param name="Configs">Topic configs that differ from the system's defaults.</param>
internal sealed record TopicOptions(int Partitions, IReadOnlyDictionary<string, string> Configs)
{
    /// <summary>
    /// The brokers with a copy of each partition, the first of which leads if it can; the cluster's default when null.
    /// </summary>
    internal IReadOnlyList<int>? Replicas { get; init; }

    /// <summary>Whether the brokers are reached by TLS.</summary>
    internal bool IsTls { get; init; }
}

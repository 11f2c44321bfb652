namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Defines the workload for all client libraries. Each group transforms every input record into one
/// <see cref="Result"/> per output topic, in partition <c>offset % Partitions</c>, so all workers' transactions
/// interleave in all partitions. <c>Clients/JavaWorker.java</c> duplicates these constants.
/// </summary>
internal static class Pipeline
{
    internal const string Input = "input";
    internal const string Plain = "plain";

    /// <summary>
    /// The compacted output topic. An aborted result shares its key with the committed result, which compaction must
    /// keep.
    /// </summary>
    internal const string Compacted = "compacted";

    /// <summary>The partition count of each of the three topics.</summary>
    internal const int Partitions = 3;

    /// <summary>The transaction timeout and the session timeout.</summary>
    internal const int TimeoutMs = 3000;

    /// <summary>The time that a transaction stays open after its last write, so that faults can hit it.</summary>
    internal const int HoldMs = 100;

    internal static IReadOnlyList<string> Outputs { get; } = [Plain, Compacted];
}

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// What the workers do, whatever their client: each group turns every record of the input into one <see cref="Result"/>
/// in each output, in the partition <c>offset % Partitions</c>. So all workers' transactions interleave in all
/// partitions. <c>Clients/JavaWorker.java</c> has the same figures.
/// </summary>
internal static class Pipeline
{
    internal const string Input = "input";
    internal const string Plain = "plain";

    /// <summary>An aborted result has the key of the committed one, which has to stay.</summary>
    internal const string Compacted = "compacted";

    /// <summary>Of each of the three topics.</summary>
    internal const int Partitions = 3;

    /// <summary>Of a transaction, and of a member's session.</summary>
    internal const int TimeoutMs = 3000;

    /// <summary>How long a transaction stays open with all written, so that faults can meet it there.</summary>
    internal const int HoldMs = 100;

    internal static IReadOnlyList<string> Outputs { get; } = [Plain, Compacted];
}

namespace RaftLog.Chaos.Transactions;

/// <summary>The transactions and reads of a run.</summary>
/// <param name="Groups">The workers' consumer groups.</param>
/// <param name="InputEnds">The record count of each input partition.</param>
/// <param name="Attempts">All transactions, by their names.</param>
/// <param name="Live">The results consumed during the run, in delivery order.</param>
/// <param name="Final">The results consumed by a second reader after the run.</param>
internal sealed record TransactionHistory(
    IReadOnlyList<string> Groups,
    IReadOnlyList<long> InputEnds,
    IReadOnlyDictionary<string, Attempt> Attempts,
    IReadOnlyList<Result> Live,
    IReadOnlyList<Result> Final
);

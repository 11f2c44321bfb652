namespace RaftLog.Chaos.Transactions;

/// <summary>What was written and read in a run.</summary>
/// <param name="Groups">Those who worked.</param>
/// <param name="InputEnds">How many records each partition of the input has.</param>
/// <param name="Attempts">All transactions, by their names.</param>
/// <param name="Live">What a reader got during the run, in its order.</param>
/// <param name="Final">What another got after it.</param>
internal sealed record TransactionHistory(
    IReadOnlyList<string> Groups,
    IReadOnlyList<long> InputEnds,
    IReadOnlyDictionary<string, Attempt> Attempts,
    IReadOnlyList<Result> Live,
    IReadOnlyList<Result> Final
);

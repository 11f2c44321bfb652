namespace RaftLog.Chaos.Transactions;

/// <summary>The last that a worker said of a transaction.</summary>
internal enum Outcome
{
    /// <summary>It never asked for a commit.</summary>
    Open,

    /// <summary>It asked for a commit and learned nothing: either end is right.</summary>
    InDoubt,

    Committed,

    Aborted,
}

/// <summary>A transaction, as its worker knows it.</summary>
/// <param name="Results">How many records it has in all outputs together.</param>
/// <param name="Outcome">How it ended.</param>
internal readonly record struct Attempt(int Results, Outcome Outcome);

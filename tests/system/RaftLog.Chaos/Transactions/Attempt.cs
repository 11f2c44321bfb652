namespace RaftLog.Chaos.Transactions;

/// <summary>The last state that a worker reported for a transaction.</summary>
internal enum Outcome
{
    /// <summary>The worker never requested a commit.</summary>
    Open,

    /// <summary>The worker requested a commit but got no result; both commit and abort are valid.</summary>
    InDoubt,

    Committed,

    Aborted,
}

/// <summary>A transaction, as its worker knows it.</summary>
/// <param name="Results">The transaction's record count across all output topics.</param>
/// <param name="Outcome">The last reported state.</param>
internal readonly record struct Attempt(int Results, Outcome Outcome);

namespace RaftLog.Client;

/// <summary>The outcome of a transaction.</summary>
public enum TransactionOutcome
{
    /// <summary>The application has not committed or aborted the transaction yet.</summary>
    Open,

    /// <summary>All records and offsets are committed.</summary>
    Committed,

    /// <summary>No record or offset is committed, or ever will be.</summary>
    Aborted,

    /// <summary>
    /// The commit was requested, but its result is not known. The producer retries until it gets a result, is rejected,
    /// or is disposed.
    /// </summary>
    Unknown,
}

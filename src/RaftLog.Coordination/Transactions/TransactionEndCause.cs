namespace RaftLog.Coordination.Transactions;

/// <summary>What ended a transaction.</summary>
public enum TransactionEndCause
{
    /// <summary>Its producer committed it.</summary>
    Committed,

    /// <summary>Its producer aborted it.</summary>
    Aborted,

    /// <summary>It was ongoing for longer than its timeout.</summary>
    TimedOut,

    /// <summary>Another producer started with its transactional id.</summary>
    Fenced,

    /// <summary>An earlier coordinator decided, and did not record that the markers are written.</summary>
    Inherited,
}

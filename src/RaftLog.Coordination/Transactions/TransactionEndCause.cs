namespace RaftLog.Coordination.Transactions;

/// <summary>The reason a transaction ended.</summary>
public enum TransactionEndCause
{
    /// <summary>Its producer committed it.</summary>
    Committed,

    /// <summary>Its producer aborted it.</summary>
    Aborted,

    /// <summary>The transaction timed out.</summary>
    TimedOut,

    /// <summary>A new producer started with the same transactional id.</summary>
    Fenced,

    /// <summary>A previous coordinator prepared the commit or abort, but did not record its completion.</summary>
    Inherited,

    /// <summary>One of its partitions, or its coordinator's, was elected uncleanly or replaced.</summary>
    Branched,
}

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// The state of a transactional id's latest transaction. The names, which clients see, and the numbers, which are
/// stored, match Kafka's (KP-45).
/// </summary>
/// <remarks>
/// <code>
///   Empty, Complete* → Ongoing          a partition is added
///   Ongoing          → PrepareCommit    the producer commits
///   Ongoing          → PrepareAbort     the producer aborts, times out, or is fenced by a new producer
///   Prepare*         → Complete*        every partition has committed its marker
///   Empty, Complete* → CompleteAbort    the producer aborts before any partition is added (protocol v2)
///   Empty, Complete* → Empty            a producer starts
/// </code>
/// </remarks>
public enum TransactionStatus
{
    /// <summary>The producer has not started a transaction.</summary>
    Empty = 0,

    /// <summary>Partitions have been added to the transaction.</summary>
    Ongoing = 1,

    /// <summary>The commit is decided, and markers are being written.</summary>
    PrepareCommit = 2,

    /// <summary>The abort is decided, and markers are being written.</summary>
    PrepareAbort = 3,

    /// <summary>Every partition has the commit marker.</summary>
    CompleteCommit = 4,

    /// <summary>Every partition has the abort marker.</summary>
    CompleteAbort = 5,
}

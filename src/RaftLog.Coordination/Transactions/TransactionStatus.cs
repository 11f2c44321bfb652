namespace RaftLog.Coordination.Transactions;

/// <summary>Where the latest transaction of an id stands. Names and numbers are Kafka's: the first are told, the second stored (KP-45).</summary>
/// <remarks>
/// <code>
///   Empty, Complete* → Ongoing          a partition joins
///   Ongoing          → PrepareCommit    the producer commits
///   Ongoing          → PrepareAbort     the producer aborts, its time is over, or its successor starts
///   Prepare*         → Complete*        every partition has committed its marker
///   Empty, Complete* → CompleteAbort    the producer aborts before a partition has joined (protocol v2)
///   Empty, Complete* → Empty            a producer starts
/// </code>
/// </remarks>
public enum TransactionStatus
{
    /// <summary>The producer has not begun one.</summary>
    Empty = 0,

    /// <summary>Partitions have joined it.</summary>
    Ongoing = 1,

    /// <summary>It is committed, and partitions may lack their marker.</summary>
    PrepareCommit = 2,

    /// <summary>It is aborted, and partitions may lack their marker.</summary>
    PrepareAbort = 3,

    /// <summary>It is committed in every partition.</summary>
    CompleteCommit = 4,

    /// <summary>It is aborted in every partition.</summary>
    CompleteAbort = 5,
}

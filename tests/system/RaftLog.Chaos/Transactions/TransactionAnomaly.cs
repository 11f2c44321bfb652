namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Violations of the guarantees for transactional consume-transform-produce. All readers use <c>read_committed</c>.
/// </summary>
internal enum TransactionAnomaly
{
    /// <summary>An output lacks a group's result for a record of the input.</summary>
    Missing,

    /// <summary>An output has two results from one group for the same input record.</summary>
    Doubled,

    /// <summary>An output partition has a group's results for one input partition out of input order.</summary>
    Reordered,

    /// <summary>
    /// A reader received a record of a transaction that was aborted, or whose commit was never requested.
    /// </summary>
    AbortedVisible,

    /// <summary>Only some records of a transaction can be read.</summary>
    Torn,

    /// <summary>A transaction's commit was acknowledged, but none of its records can be read.</summary>
    CommitLost,

    /// <summary>The read during the faults and the final read returned different records for a partition.</summary>
    ReadersDisagree,

    /// <summary>
    /// An offset of a partition, or a group's position, stayed unstable beyond the transaction timeout.
    /// </summary>
    UnstableTooLong,

    /// <summary>An offset is still unstable after all workers have exited.</summary>
    StandsStill,
}

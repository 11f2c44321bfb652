namespace RaftLog.Chaos.Transactions;

/// <summary>
/// What must not happen to those who consume, transform and produce in transactions. All readers are
/// <c>read_committed</c>.
/// </summary>
internal enum TransactionAnomaly
{
    /// <summary>An output lacks a group's result for a record of the input.</summary>
    Missing,

    /// <summary>An output has two of them.</summary>
    Doubled,

    /// <summary>
    /// A partition has a group's results for one partition of the input in another order than the input.
    /// </summary>
    Reordered,

    /// <summary>A reader got a record of a transaction that was aborted, or whose commit nobody asked for.</summary>
    AbortedVisible,

    /// <summary>Only some records of a transaction can be read.</summary>
    Torn,

    /// <summary>None can be read, and its commit was acknowledged.</summary>
    CommitLost,

    /// <summary>Who read a partition during the faults got something else than who read it afterwards.</summary>
    ReadersDisagree,

    /// <summary>
    /// An offset of a partition, or a group's position, stayed unstable beyond the transaction timeout.
    /// </summary>
    UnstableTooLong,

    /// <summary>When all workers are gone, something is still unstable.</summary>
    StandsStill,
}

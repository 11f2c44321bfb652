namespace RaftLog.Chaos.Transactions;

/// <summary>What is done to a worker or a broker.</summary>
internal enum TransactionFaultKind
{
    /// <summary>kill -9.</summary>
    Kill,

    /// <summary>SIGSTOP.</summary>
    Freeze,

    /// <summary>It runs, and its network does not.</summary>
    Cut,
}

namespace RaftLog.Chaos.Transactions;

/// <summary>A fault to inject into a worker or a broker.</summary>
internal enum TransactionFaultKind
{
    /// <summary>kill -9.</summary>
    Kill,

    /// <summary>SIGSTOP.</summary>
    Freeze,

    /// <summary>Network isolation; the process keeps running.</summary>
    Cut,
}

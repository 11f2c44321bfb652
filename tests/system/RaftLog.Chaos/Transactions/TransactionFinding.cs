namespace RaftLog.Chaos.Transactions;

/// <summary>One case of an anomaly.</summary>
internal sealed record TransactionFinding(TransactionAnomaly Anomaly, string What);

namespace RaftLog.Client.Transactions;

/// <summary>The options of a producer that has transactions, checked.</summary>
/// <param name="Id">Its name over restarts.</param>
/// <param name="Timeout">After how long the cluster aborts a transaction.</param>
/// <param name="MayUseV2">False to speak the first protocol where the cluster has the second, too.</param>
internal sealed record TransactionSettings(string Id, TimeSpan Timeout, bool MayUseV2);

namespace RaftLog.Client.Producing.Transactions;

/// <summary>The validated options of a transactional producer.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="Timeout">The transaction timeout.</param>
/// <param name="MayUseV2">False to use transactions V1 even if the cluster supports V2.</param>
internal sealed record TransactionSettings(string Id, TimeSpan Timeout, bool MayUseV2);

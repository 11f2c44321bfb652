namespace RaftLog.Coordination.Transactions;

/// <summary>A record of <c>__transaction_state</c>. It replaces all earlier ones of its id.</summary>
/// <param name="TransactionalId">The key.</param>
/// <param name="Stored">The value; null when the id is forgotten.</param>
public readonly record struct TransactionRecord(string TransactionalId, StoredTransaction? Stored);

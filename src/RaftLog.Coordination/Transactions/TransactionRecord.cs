namespace RaftLog.Coordination.Transactions;

/// <summary>
/// A <c>__transaction_state</c> record. Supersedes all earlier records for the same transactional id.
/// </summary>
/// <param name="Stored">The value; null for a tombstone.</param>
public readonly record struct TransactionRecord(string TransactionalId, StoredTransaction? Stored);

using RaftLog.Records;

namespace RaftLog.Coordination.Transactions;

/// <summary>A marker that every partition of a transaction has to commit, however long that takes.</summary>
/// <param name="TransactionalId">Whose transaction.</param>
/// <param name="Transaction">As it was decided, with its partitions.</param>
/// <param name="Marker">The same for each partition and attempt. Of two markers with the same epochs, the later has the later time (ADR 0021).</param>
/// <param name="Cause">What ended the transaction.</param>
public sealed record MarkerOrder(string TransactionalId, StoredTransaction Transaction, TransactionMarker Marker, TransactionEndCause Cause);

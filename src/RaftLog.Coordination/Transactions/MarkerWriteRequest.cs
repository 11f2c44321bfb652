using RaftLog.Records;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// A request to write a marker to every partition of a transaction. Retried until all partitions have committed it.
/// </summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="Transaction">The prepared transaction, including its partitions.</param>
/// <param name="Marker">
/// The marker, identical for every partition and attempt. Of two markers with the same epochs, the later has the higher
/// timestamp (ADR 0021).
/// </param>
/// <param name="Cause">The reason the transaction ended.</param>
public sealed record MarkerWriteRequest(
    string TransactionalId,
    StoredTransaction Transaction,
    TransactionMarker Marker,
    TransactionEndCause Cause
);

using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Replicas;

/// <summary>A state whose log has transactions, so that a discarded range may have held a marker.</summary>
internal interface ITransactionalState : IReplicatedState
{
    /// <summary>Creates an empty state of this kind, for a replay beside the running state. Thread-safe.</summary>
    ITransactionalState CreateEmpty();

    /// <summary>Returns an abort marker for each open transaction.</summary>
    IEnumerable<TransactionMarker> AbortOpenTransactions(long timestampMs);

    /// <summary>True if the entry may come from <see cref="AbortOpenTransactions"/>. Thread-safe.</summary>
    bool IsForcedAbort(in LogEntry entry, ReadOnlySpan<byte> payload);
}

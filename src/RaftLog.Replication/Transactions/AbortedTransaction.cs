using RaftLog.Primitives;

namespace RaftLog.Replication.Transactions;

/// <summary>
/// An aborted transaction in one partition. It covers all of the producer's records between two offsets.
/// </summary>
/// <param name="ProducerId">The transaction's producer id.</param>
/// <param name="FirstOffset">The offset of the first record.</param>
/// <param name="LastOffset">The offset of the abort marker.</param>
public readonly record struct AbortedTransaction(long ProducerId, Offset FirstOffset, Offset LastOffset);

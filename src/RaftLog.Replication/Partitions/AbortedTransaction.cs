using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>An aborted transaction in one partition: all that its producer wrote between two offsets.</summary>
/// <param name="ProducerId">Whose.</param>
/// <param name="FirstOffset">Its first record (inclusive).</param>
/// <param name="LastOffset">Its marker (inclusive).</param>
public readonly record struct AbortedTransaction(long ProducerId, Offset FirstOffset, Offset LastOffset);

using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// By <paramref name="TimeMs"/>, every replica had compacted its log up to <paramref name="End"/> (exclusive). The time of the tombstones and
/// markers below it runs from then (KIP-534).
/// </summary>
internal readonly record struct CleanMark(Offset End, long TimeMs);

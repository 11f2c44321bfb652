using RaftLog.Primitives;

namespace RaftLog.Replication.State;

/// <summary>
/// Records that by <paramref name="TimeMs"/> every replica had compacted its log up to <paramref name="End"/>
/// (exclusive). The retention period of tombstones and markers below that offset starts at that time (KIP-534).
/// </summary>
internal readonly record struct CleanMark(Offset End, long TimeMs);

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The result of a read request (Raft §8, thesis §6.4). Serve the read once <paramref name="Index"/> has been applied.
/// </summary>
/// <param name="RequestId">The id <see cref="RaftNode"/> gave the attempt; unique per attempt.</param>
/// <param name="Index">The commit index the read must see; meaningless when <paramref name="Failed"/>.</param>
/// <param name="Failed">
/// True if leadership was lost or could not be confirmed. Reject the read with a retriable error.
/// </param>
public readonly record struct ReadState(long RequestId, LogIndex Index, bool Failed);

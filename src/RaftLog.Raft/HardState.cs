using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// A replica's persistent state (Raft figure 2). It is stored as one record, which must be durable before any message
/// that depends on it is sent.
/// </summary>
/// <param name="Term">The highest term this replica has seen.</param>
/// <param name="Vote">The candidate that this replica voted for in that term, or <see cref="NodeId.None"/>.</param>
/// <param name="ReplicaUuid">
/// The replica's identity. After a disk wipe the replica gets a new UUID and counts as a different member.
/// </param>
public readonly record struct HardState(Term Term, NodeId Vote, Guid ReplicaUuid);

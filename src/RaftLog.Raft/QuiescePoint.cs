using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>The state that a group's replicas agreed on when they quiesced.</summary>
/// <param name="Group">The group.</param>
/// <param name="Term">Its leader's term.</param>
/// <param name="LastIndex">The last index, which is committed and durable on every quiesced replica.</param>
public readonly record struct QuiescePoint(RaftGroupId Group, Term Term, LogIndex LastIndex);

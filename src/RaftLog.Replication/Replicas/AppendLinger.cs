using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Applies the broker's <see cref="LingerPolicy"/> to one leader's appends. Used only on the pump.</summary>
internal sealed class AppendLinger(RaftNode node, IReplicaListener listener, LingerPolicy? policy)
{
    /// <summary>A larger append costs more for its bytes than for its messages, so batching saves little.</summary>
    private const int AppendBytesMax = 8 << 10;

    private (LogPosition End, TimeSpan SentAt, NodeId Lingering)? _uncommitted;

    /// <summary>Chooses which of a round's messages lingers, if any. Call before they are sent.</summary>
    internal void Choose(ReadOnlySpan<RaftMessage> messages)
    {
        if (
            messages is not [var first, var second]
            || policy is null
            || !IsOnlyUncommittedAppend(first)
            || !IsOnlyUncommittedAppend(second)
            || node.UncommittedBytes > AppendBytesMax
            || !node.HasSpareFollower
            || !listener.NeedsOnlyMajority
        )
            return;
        _uncommitted = (EndOf(first), policy.Now, policy.Choose(first.To, second.To));
    }

    internal bool Lingers(in RaftMessage message) =>
        _uncommitted is { } append
        && append.Lingering == message.To
        && append.End == EndOf(message)
        && IsOnlyUncommittedAppend(message);

    internal void Committed(LogIndex index)
    {
        if (_uncommitted is not { } append || index < append.End.Index)
            return;
        _uncommitted = null;
        if (append.End.Term == node.Term)
            policy?.RecordCommit(policy.Now - append.SentAt, !append.Lingering.IsNone);
    }

    private static LogPosition EndOf(in RaftMessage append) => new(Index: append.LastIndex, Term: append.Term);

    private bool IsOnlyUncommittedAppend(in RaftMessage message) =>
        message is { Kind: RaftMessageKind.AppendEntries, Urgent: false }
        && message.PrevIndex == node.CommitIndex
        && message.LastIndex > message.PrevIndex;
}

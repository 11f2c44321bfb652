using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// How far compaction has come in each copy of a partition. A tombstone may go only when no copy holds what it deletes: that copy could lead, or be half
/// filled, and the record would be back. Question and answer go past the core, so they wake no group. For the pump only.
/// </summary>
/// <remarks>
/// A copy may be emptied and filled again after it has answered. So an answer counts only as far as the leader had come when it asked: what the leader
/// sends from then on is at least as clean.
/// </remarks>
internal sealed class CleanedCopies(RaftReplica replica)
{
    private Dictionary<Member, Offset>? _answers;
    private (Term Term, LogIndex Configuration) _askedIn;

    /// <summary>Before this offset, this replica's log durably holds nothing that a later record before it has superseded.</summary>
    internal Offset End { get; set; }

    /// <summary>On a leader: the least <see cref="End"/> of all members that hold records, as far as they have answered. Asks those that are behind.</summary>
    internal Offset ByAll()
    {
        var node = replica.Node;

        // One that is being removed comes back if the change does not commit.
        if (!replica.IsLeader || node.ConfigurationIndex > replica.CommitIndex) return Offset.Zero;
        if (_answers is null || _askedIn != (node.Term, node.ConfigurationIndex)) (_answers, _askedIn) = ([], (node.Term, node.ConfigurationIndex));
        var least = End;
        foreach (var member in node.Configuration.AllMembers())
        {
            if (member.IsWitness || member.Node == node.SelfId) continue;
            if (IsBeingRefilled(member)) _answers.Remove(member);
            var end = _answers.GetValueOrDefault(member);
            if (end < End) Send(RaftMessageKind.CleanedRequest, member, End);
            least = Offset.Min(least, end);
        }

        return least;
    }

    /// <summary>Takes a question or an answer; false for any other message.</summary>
    internal bool Takes(in RaftMessage message)
    {
        if (message.Kind is not (RaftMessageKind.CleanedRequest or RaftMessageKind.CleanedResponse)) return false;
        var (node, sender) = (replica.Node, new Member(message.From, message.FromReplica));
        if (message.Term != node.Term || message.ToReplica != node.ReplicaUuid || message.CleanedEnd < Offset.Zero) return true;
        if (message.Kind == RaftMessageKind.CleanedRequest) Send(RaftMessageKind.CleanedResponse, sender, Offset.Min(End, message.CleanedEnd));
        else if (_answers is not null && node.Configuration.IsMember(sender)) _answers[sender] = message.CleanedEnd;
        return true;
    }

    /// <summary>Its answer was of a log that it may have lost. A mark by that would pass what it has now, and leave it behind (<see cref="CopyOrigin"/>).</summary>
    private bool IsBeingRefilled(Member member) =>
        replica.Node.TryGetProgress(member.Node, out var progress) && progress is { LostAcknowledgedTail: true } or { IsSuspect: true, IsInSync: false };

    private void Send(RaftMessageKind kind, Member to, Offset end) => replica.SendOrHold([new RaftMessage
    {
        Kind = kind,
        From = replica.Node.SelfId,
        FromReplica = replica.Node.ReplicaUuid,
        To = to.Node,
        ToReplica = to.ReplicaUuid,
        Term = replica.Node.Term,
        CleanedEnd = end,
    }]);
}

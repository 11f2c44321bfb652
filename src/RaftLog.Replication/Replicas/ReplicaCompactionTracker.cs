using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tracks the compaction progress of each replica. A tombstone may be removed only when no replica still has the record
/// it deletes. Otherwise the record could reappear through a new leader or a partly filled replica. The progress
/// requests and responses bypass the Raft core, so they wake no group. Used only on the pump.
/// </summary>
/// <remarks>
/// A replica may be wiped and refilled after it responds. Its response is therefore capped at the leader's progress at
/// the time of the request: any entries the leader sends later are compacted at least that far.
/// </remarks>
internal sealed class ReplicaCompactionTracker(
    RaftNode node,
    ReplicatedLog log,
    HardStateWriter hardState,
    MissedCompactionDetector missed
)
{
    private Dictionary<Member, Offset>? _responses;
    private (Term Term, LogIndex Configuration) _requestedIn;
    private (Term Term, Offset End) _announced;

    /// <summary>The offset up to which this replica's log is durably compacted.</summary>
    internal Offset End { get; set; }

    /// <summary>The <see cref="End"/> of the current term's leader, as of its last request; 0 if unknown.</summary>
    internal Offset LeaderEnd => _announced.Term == node.Term ? _announced.End : Offset.Zero;

    /// <inheritdoc cref="MissedCompactionDetector.HasMissedCompaction"/>
    internal bool HasMissedCompaction => missed.HasMissedCompaction;

    /// <summary>Below this offset the log holds no superseded or aborted record.</summary>
    internal Offset CleanedEnd => HasMissedCompaction ? Offset.Zero : Offset.Max(End, log.CleanedByAll);

    /// <summary>Called when a snapshot has replaced the log.</summary>
    internal void Reset()
    {
        End = Offset.Zero;
        missed.Reset();
    }

    /// <summary>
    /// On a leader, returns the minimum reported <see cref="End"/> of all non-witness members, and queries the members
    /// that lag.
    /// </summary>
    internal Offset PollCleanedByAll()
    {
        // Wait for a pending configuration change: a removed member returns if the change does not commit.
        if (!log.IsLeader || node.ConfigurationIndex > log.CommitIndex)
            return Offset.Zero;
        if (_responses is null || _requestedIn != (node.Term, node.ConfigurationIndex))
            (_responses, _requestedIn) = ([], (node.Term, node.ConfigurationIndex));
        var least = End;
        foreach (var member in node.Configuration.AllMembers())
        {
            if (member.IsWitness || member.Node == node.SelfId)
                continue;
            if (IsBeingRefilled(member))
                _responses.Remove(member);
            var end = _responses.GetValueOrDefault(member);
            if (end < End)
                Send(RaftMessageKind.CleanedRequest, member, End);
            least = Offset.Min(least, end);
        }

        return least;
    }

    /// <summary>Handles a CleanedRequest or CleanedResponse. Returns false for any other message.</summary>
    internal bool TryHandle(in RaftMessage message)
    {
        if (message.Kind is not (RaftMessageKind.CleanedRequest or RaftMessageKind.CleanedResponse))
            return false;
        var sender = new Member(message.From, message.FromReplica);
        if (message.Term != node.Term || message.ToReplica != node.ReplicaUuid || message.CleanedEnd < Offset.Zero)
            return true;
        if (message.Kind == RaftMessageKind.CleanedRequest)
        {
            _announced = (node.Term, message.CleanedEnd);
            Send(RaftMessageKind.CleanedResponse, sender, Offset.Min(End, message.CleanedEnd));
        }
        else if (_responses is not null && node.Configuration.IsMember(sender))
        {
            _responses[sender] = message.CleanedEnd;
        }

        return true;
    }

    /// <summary>
    /// True if the member may have lost its log since it reported its compaction progress. Using that report would let
    /// tombstones expire before the member has received them (<see cref="MissedCompactionDetector"/>).
    /// </summary>
    private bool IsBeingRefilled(Member member) =>
        node.TryGetProgress(member.Node, out var progress)
        && progress is { LostAcknowledgedTail: true } or { IsSuspect: true, IsInSync: false };

    private void Send(RaftMessageKind kind, Member to, Offset end) =>
        hardState.SendOrHold(MessageEnvelope.Of(kind, node, to) with { CleanedEnd = end });
}

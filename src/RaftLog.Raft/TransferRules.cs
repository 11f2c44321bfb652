using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Transfers leadership to a given voter (thesis §3.10): stops proposals, brings the target up to date and sends
/// TimeoutNow. The transfer is aborted after an election timeout.
/// </summary>
internal sealed class TransferRules(ReplicaState state, LeaderRules leader)
{
    private Member? _target;
    private long _deadline;
    private bool _isTimeoutNowSent;
    private Term _releasedTerm = Term.None;

    /// <summary>
    /// True once a TimeoutNow has been sent in this term. Leases are then disabled until the next term.
    /// </summary>
    public bool IsLeaseReleased => _releasedTerm == state.Term;

    public ProposeResult Transfer(NodeId node)
    {
        if (state.Role != RaftRole.Leader)
            return ProposeResult.NotLeader;
        if (leader.IsTransferring)
            return ProposeResult.TransferInProgress;
        if (leader.Peers.Find(node) is not { IsVoter: true, HasLostTail: false, IsWitness: false } peer)
            return ProposeResult.ConfigurationChangeRefused;
        if (peer.IsSelf)
            return ProposeResult.Accepted;
        _target = peer.Member;
        _deadline = state.Now + state.Options.ElectionTimeoutTicks;
        _isTimeoutNowSent = false;
        leader.IsTransferring = true;
        return ProposeResult.Accepted;
    }

    public void Tick()
    {
        if (_target is not null && state.Now >= _deadline)
            Abort();
    }

    public void Emit()
    {
        if (_target is not { } target || _isTimeoutNowSent)
            return;
        if (state.Role != RaftRole.Leader || leader.Peers.Find(target) is not { IsVoter: true } peer)
        {
            Abort();
            return;
        }

        if (peer.Match < state.Log.LastIndex || !CanElectSuccessor())
            return;
        _isTimeoutNowSent = true;
        _releasedTerm = state.Term;
        state.Send(state.To(target, RaftMessageKind.TimeoutNow) with { Sequence = leader.Clock.NextSequence() });
    }

    /// <summary>
    /// Aborts a transfer that the target declined. The TimeoutNow was already sent, so leases stay disabled for the
    /// rest of the term.
    /// </summary>
    /// <returns>False if no TimeoutNow to that member is outstanding.</returns>
    public bool Declined(Member by)
    {
        if (!_isTimeoutNowSent || _target != by)
            return false;
        Abort();
        return true;
    }

    /// <summary>True if the other voters can elect one of themselves with the logs that they have.</summary>
    public bool CanOthersElect()
    {
        var longest = LogIndex.Zero;
        foreach (var peer in leader.Peers.All)
        {
            if (peer is { IsSelf: false, IsVoter: true, IsWitness: false })
                longest = LogIndex.Max(longest, peer.Match);
        }

        // A witness that is ahead of every other replica votes for none of them.
        VoterState StateWithoutLeader(Member voter) =>
            voter == state.Self || leader.Peers.Find(voter)?.Match > longest ? VoterState.Unavailable : StateOf(voter);
        return ElectionQuorum.Evaluate(state.Membership.Current, StateWithoutLeader) == QuorumResult.Complete;
    }

    public void Abort()
    {
        _target = null;
        leader.IsTransferring = false;
    }

    /// <summary>
    /// True if a leadership transfer is expected to elect its target. The check is needed because the target's campaign
    /// deposes this leader even if the campaign fails, and without a leader no replica's suspect state can be cleared.
    /// A voter therefore counts as clean only after it has responded without the suspect flag, not as soon as this
    /// leader clears that state. A leader that has not committed in its term serves no requests, so it may always
    /// attempt a transfer.
    /// </summary>
    private bool CanElectSuccessor() =>
        !state.HasCommittedOwnTerm
        || ElectionQuorum.Evaluate(state.Membership.Current, StateOf) == QuorumResult.Complete;

    private VoterState StateOf(Member voter) =>
        leader.Peers.Find(voter) switch
        {
            { IsSelf: true } => state.IsSuspect ? VoterState.Suspect : VoterState.Clean,
            null or { IsLost: true } or { AckedSequence: 0 } => VoterState.Unavailable,
            // The leader cannot tell whether the voter is refilling or only suspect, so assume the worse case.
            { ReportsSuspect: true } or { HasLostTail: true } => VoterState.Refilling,
            _ => VoterState.Clean,
        };
}

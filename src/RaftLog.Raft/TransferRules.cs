using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Hands leadership to a named voter (thesis §3.10): no more proposals, bring it up to date, tell it to campaign; after an election timeout
/// without a successor, go on leading.
/// </summary>
internal sealed class TransferRules(ReplicaState state, LeaderRules leader)
{
    private Member? _target;
    private long _deadline;
    private bool _isTold;
    private Term _releasedTerm = Term.None;

    /// <summary>True once a voter of this term was told to campaign regardless of the leader: leases are off until the next term.</summary>
    public bool IsLoyaltyReleased => _releasedTerm == state.Term;

    public ProposeResult Transfer(NodeId node)
    {
        if (state.Role != RaftRole.Leader) return ProposeResult.NotLeader;
        if (leader.IsHandingOver) return ProposeResult.TransferInProgress;
        if (leader.Peers.Find(node) is not { IsVoter: true, HasLostTail: false, IsWitness: false } peer) return ProposeResult.ConfigurationChangeRefused;
        if (peer.IsSelf) return ProposeResult.Accepted;
        _target = peer.Member;
        _deadline = state.Now + state.Options.ElectionTimeoutTicks;
        _isTold = false;
        leader.IsHandingOver = true;
        return ProposeResult.Accepted;
    }

    public void Tick()
    {
        if (_target is not null && state.Now >= _deadline) Abort();
    }

    public void Emit()
    {
        if (_target is not { } target || _isTold) return;
        if (state.Role != RaftRole.Leader || leader.Peers.Find(target) is not { IsVoter: true } peer)
        {
            Abort();
            return;
        }

        if (peer.Match < state.Log.LastIndex || !CanElectSuccessor()) return;
        _isTold = true;
        _releasedTerm = state.Term;
        state.Send(state.To(target, RaftMessageKind.TimeoutNow) with { Sequence = leader.Clock.NextSequence() });
    }

    /// <summary>The target will not lead. It was told to at a time when it might have, so leases stay off for the rest of the term.</summary>
    /// <returns>False when it was not asked.</returns>
    public bool Declined(Member by)
    {
        if (!_isTold || _target != by) return false;
        Abort();
        return true;
    }

    public void Abort()
    {
        _target = null;
        leader.IsHandingOver = false;
    }

    /// <summary>
    /// The target's campaign deposes this leader whether it succeeds or not, and only a leader can clear suspects. So a voter counts as clean
    /// only once it has responded as clean, not as soon as this leader has decided that it is. A leader that cannot commit serves nothing, and
    /// loses nothing by trying.
    /// </summary>
    private bool CanElectSuccessor() => !state.HasCommittedOwnTerm || ElectionQuorum.Evaluate(state.Membership.Current, StateOf) == QuorumResult.Complete;

    private VoterState StateOf(Member voter) => leader.Peers.Find(voter) switch
    {
        { IsSelf: true } => state.IsSuspect ? VoterState.Suspect : VoterState.Clean,
        null or { IsLost: true } or { AckedSequence: 0 } => VoterState.Unavailable,
        { SaysItIsSuspect: true } or { HasLostTail: true } => VoterState.Refilling, // the worse of the two states that this may mean
        _ => VoterState.Clean,
    };
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Decides when a replica may quiesce. A quiesced replica gets no ticks and exchanges no messages;
/// <see cref="QuiescedGroups"/> monitors broker liveness on its behalf.
/// </summary>
internal sealed class QuiescenceRules(ReplicaState state, LeaderRules leader)
{
    public bool IsQuiesced { get; private set; }

    /// <summary>
    /// True if the leader may quiesce. A dead follower does not prevent quiescing if a live quorum has the whole log.
    /// The follower is probed when its broker returns.
    /// </summary>
    public bool LeaderMayQuiesce(bool hasPendingEffects)
    {
        if (hasPendingEffects || !state.HasCommittedOwnTerm || !IsComplete(state.Log.LastIndex))
            return false;
        if (state.Membership.Current.IsJoint || leader.Peers.AckableByQuorum() < state.Log.LastIndex)
            return false;
        var areAllKnown = true;
        foreach (var peer in leader.Peers.All)
        {
            areAllKnown &= leader.IsActive(peer) || peer.IsLost;
            if (peer.IsSelf || !leader.IsActive(peer))
                continue;
            if (peer.Ackable < state.Log.LastIndex || peer.SentCommit < state.CommitIndex || peer.HasLostTail)
                return false;
        }

        // A silent follower counts as dead only after an election timeout. One that is known to be lost needs no wait.
        return (areAllKnown && state.Options.MinimizesHeartbeats)
            || state.Now - leader.Clock.StartedAt >= state.Options.ElectionTimeoutTicks;
    }

    public bool TryQuiesce(NodeId leaderNode, Term term, LogIndex lastIndex, bool hasPendingEffects)
    {
        if (
            hasPendingEffects
            || term != state.Term
            || leaderNode != state.Leader.Node
            || !state.IsTermDurable
            || !IsComplete(lastIndex)
        )
            return false;
        if (state.Role == RaftRole.Leader && !LeaderMayQuiesce(hasPendingEffects))
            return false;
        if (state.Role is not (RaftRole.Leader or RaftRole.Follower) || state.IsSuspect || state.Installing is not null)
            return false;
        IsQuiesced = true;
        return true;
    }

    public void Wake()
    {
        if (!IsQuiesced)
            return;
        IsQuiesced = false;
        if (state.Role == RaftRole.Leader)
        {
            leader.Clock.Restart(state.Now);
            leader.RequestHeartbeat();
        }
        else
        {
            state.RestartElectionTimer(newTimeout: true);
        }
    }

    private bool IsComplete(LogIndex lastIndex) =>
        state.Log.LastIndex == lastIndex && state.CommitIndex == lastIndex && state.Log.AckableIndex == lastIndex;
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Decides which entries a leader sends to its witnesses (ADR 0012). While the full replicas can commit on their own, a
/// witness only gets committed entries, periodically. When the full replicas fall behind, the witness also gets the
/// entries that need only its acknowledgement to commit.
/// </summary>
/// <remarks>
/// A witness therefore never knows of an entry that no full replica has. Entries after the witness's log end were
/// committed without the witness, and a full replica that has all those entries can win the witness's vote.
/// </remarks>
internal sealed class WitnessReplication(ReplicaState state, PeerSet peers)
{
    /// <summary>
    /// The maximum number of indexes per message, because a gap entry's index span is a 32-bit value.
    /// </summary>
    public const int IndexesMax = 1 << 30;

    private (LogIndex End, long Tick) _catchUpTarget;
    private LogIndex _end;
    private long _caughtUpAt;
    private long _grewAt;
    private long _sentAt;
    private bool _isDue;

    /// <summary>The maximum lag of the full replicas before witnesses are used to commit.</summary>
    private int LagTicksMax => Math.Max(1, state.Options.ElectionTimeoutTicks / 2);

    /// <summary>True if the full replicas are too slow, or too few are alive, to commit on their own.</summary>
    private bool IsNeeded => state.Now - _caughtUpAt > LagTicksMax || !peers.HasEnoughCopies();

    /// <summary>Resets the state for a new leader term.</summary>
    public void Start()
    {
        _end = state.Log.LastIndex;
        _catchUpTarget = (_end, state.Now);
        _caughtUpAt = _grewAt = _sentAt = state.Now;
        _isDue = false;
    }

    public void Tick()
    {
        // Under steady load replicas never reach the current log end, so lag is measured against a log end that was
        // sampled earlier.
        var held = peers.AckableByCopies();
        if (held >= _catchUpTarget.End)
        {
            _caughtUpAt = held >= state.Log.LastIndex ? state.Now : _catchUpTarget.Tick;
            _catchUpTarget = (state.Log.LastIndex, state.Now);
        }

        if (_end != state.Log.LastIndex)
            (_end, _grewAt) = (state.Log.LastIndex, state.Now);

        // Update witnesses before the group quiesces. In a busy group, update them often enough that retention does not
        // trim their next entry.
        _isDue = state.Now - _sentAt >= state.Options.InSyncTicks;
        if (_isDue)
            _sentAt = state.Now;
        _isDue |= state.Now - _grewAt >= LagTicksMax;
    }

    /// <summary>
    /// True if a full replica lacks entries whose commit relied on a witness. If the other full replicas failed, this
    /// full replica could not become leader.
    /// </summary>
    public bool IsAheadOf(Progress copy)
    {
        foreach (var peer in peers.All)
        {
            if (peer.IsWitness && peer.Ackable > copy.Ackable && peer.Ackable > peers.AckableByCopies())
                return true;
        }

        return false;
    }

    /// <summary>Returns the last index that may be sent to the witness now.</summary>
    public LogIndex EndFor(Progress witness)
    {
        if (IsNeeded)
        {
            // Raft §5.4.2: the witness's acknowledgement commits only entries of this term; earlier entries commit with
            // them.
            var wanted = peers.AckableWithWitnesses();
            if (wanted > state.CommitIndex && state.Log.TermAt(wanted) == state.Term)
                return wanted;
            return state.CommitIndex;
        }

        // A new or refilling witness catches up without delay.
        var isFilled = !witness.IsVoter || witness.IsUnderSuspicion || witness.ReportsSuspect || witness.HasLostTail;
        return _isDue || isFilled ? state.CommitIndex : witness.Match;
    }
}

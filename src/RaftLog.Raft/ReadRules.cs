using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Implements linearizable reads with ReadIndex or a lease (thesis §6.4). A read waits for a quorum to respond to
/// messages sent after the read was requested. Sequence numbers prevent a delayed response to an earlier round from
/// confirming the read (trap 17).
/// </summary>
internal sealed class ReadRules(ReplicaState state, LeaderRules leader)
{
    private const long NotStarted = -1;

    private readonly Queue<Pending> _pending = new();
    private readonly List<(long Id, long Deadline)> _forwarded = [];
    private int _notStarted;
    private Term _pendingTerm;
    private Member _forwardedTo;
    private Term _forwardedTerm;
    private long _lastId;

    /// <summary>Starts a local read, which completes with a <see cref="ReadState"/>.</summary>
    public long Request()
    {
        // Ids start at a random value, so that a delayed response to a previous incarnation cannot confirm an unrelated
        // read.
        _lastId = _lastId == 0 ? state.NewNonce() : _lastId + 1;
        var id = _lastId;
        if (state.Role == RaftRole.Leader && _pending.Count < state.Options.MaxPendingReads)
        {
            Enqueue(new Pending(id, default, NotStarted, default, Deadline));
        }
        else if (
            state.Role == RaftRole.Follower
            && !state.Leader.Node.IsNone
            && _forwarded.Count < state.Options.MaxPendingReads
        )
        {
            FailStaleForwarded();
            (_forwardedTo, _forwardedTerm) = (state.Leader, state.Term);
            _forwarded.Add((id, Deadline));
            state.Send(state.To(state.Leader, RaftMessageKind.ReadIndexRequest) with { ReadId = id });
        }
        else
        {
            state.ReadStates.Add(new ReadState(id, LogIndex.Zero, Failed: true));
        }

        return id;
    }

    public bool IsIdle => _pending.Count == 0 && _forwarded.Count == 0;

    /// <summary>Handles a read forwarded by a follower.</summary>
    public void OnRequest(in RaftMessage message)
    {
        if (state.Role == RaftRole.Leader && _pending.Count < state.Options.MaxPendingReads)
        {
            Enqueue(
                new Pending(
                    message.ReadId,
                    new Member(message.From, message.FromReplica),
                    NotStarted,
                    default,
                    Deadline
                )
            );
        }
        else
        {
            state.Send(
                state.Reply(message, RaftMessageKind.ReadIndexResponse) with
                {
                    ReadId = message.ReadId,
                    Rejected = true,
                }
            );
        }
    }

    public void OnResponse(in RaftMessage message)
    {
        for (var i = 0; i < _forwarded.Count; i++)
        {
            if (_forwarded[i].Id != message.ReadId)
                continue;
            _forwarded.RemoveAt(i);
            state.ReadStates.Add(new ReadState(message.ReadId, message.CommitIndex, message.Rejected));
            return;
        }
    }

    /// <summary>
    /// True while a quorum is guaranteed not to vote for another candidate. False until an entry of this term is
    /// committed (trap 17). Also false for the rest of the term once a TimeoutNow was sent, because that message
    /// overrides leader stickiness and may arrive at any time.
    /// </summary>
    public bool TryLease(int overdueTicks, bool isReleased, out LogIndex index)
    {
        index = state.CommitIndex;
        if (!state.HasCommittedOwnTerm || isReleased)
            return false;
        var answered = leader.Peers.SequenceAckedByQuorum();
        if (answered == long.MaxValue)
            return true;
        if (!state.Options.LeaseReads)
            return false;
        var ticks = state.Options.ElectionTimeoutTicks - state.Options.LeaseMarginTicks - overdueTicks;
        return leader.Clock.WasSentWithin(answered, ticks, state.Now);
    }

    public void Tick()
    {
        while (_pending.Count > 0 && _pending.Peek().Deadline <= state.Now)
            Respond(_pending.Dequeue(), failed: true);
        if (_notStarted > _pending.Count)
            _notStarted = _pending.Count;
        for (var i = _forwarded.Count - 1; i >= 0; i--)
        {
            if (_forwarded[i].Deadline <= state.Now)
                FailForwarded(i);
        }
    }

    /// <summary>
    /// Starts a heartbeat round for new reads and completes confirmed reads. Runs before the leader emits its messages.
    /// </summary>
    public void Emit()
    {
        FailStaleForwarded();
        if (_pending.Count > 0 && (state.Role != RaftRole.Leader || state.Term != _pendingTerm))
            FailAll();
        if (state.Role != RaftRole.Leader || _pending.Count == 0)
            return;
        if (_notStarted > 0 && state.HasCommittedOwnTerm)
            StartRound();
        var answered = leader.Peers.SequenceAckedByQuorum();
        while (_pending.Count > _notStarted && _pending.Peek().Round < answered)
            Respond(_pending.Dequeue(), failed: false);
    }

    private long Deadline => state.Now + (2 * state.Options.ElectionTimeoutTicks);

    /// <summary>
    /// Fails forwarded reads after a leader or term change, because the old leader's responses would be ignored.
    /// </summary>
    private void FailStaleForwarded()
    {
        if (_forwarded.Count == 0 || (_forwardedTo == state.Leader && _forwardedTerm == state.Term))
            return;
        for (var i = _forwarded.Count - 1; i >= 0; i--)
            FailForwarded(i);
    }

    private void Enqueue(Pending read)
    {
        if (state.Term != _pendingTerm)
            FailAll();
        _pendingTerm = state.Term;
        _pending.Enqueue(read);
        _notStarted++;
    }

    private void StartRound()
    {
        var count = _pending.Count;
        for (var i = 0; i < count; i++)
        {
            var read = _pending.Dequeue();
            if (read.Round == NotStarted)
                read = read with { Round = leader.Clock.Sequence, Index = state.CommitIndex };
            _pending.Enqueue(read);
        }

        _notStarted = 0;
        leader.RequestHeartbeat();
    }

    private void FailAll()
    {
        while (_pending.Count > 0)
            Respond(_pending.Dequeue(), failed: true);
        _notStarted = 0;
    }

    private void FailForwarded(int slot)
    {
        state.ReadStates.Add(new ReadState(_forwarded[slot].Id, LogIndex.Zero, Failed: true));
        _forwarded.RemoveAt(slot);
    }

    private void Respond(in Pending read, bool failed)
    {
        if (read.Requester == default)
        {
            state.ReadStates.Add(new ReadState(read.Id, read.Index, failed));
            return;
        }

        state.Send(
            state.To(read.Requester, RaftMessageKind.ReadIndexResponse) with
            {
                ReadId = read.Id,
                CommitIndex = read.Index,
                Rejected = failed,
            }
        );
    }

    /// <param name="Id">The read id assigned by the requester.</param>
    /// <param name="Requester">The requesting follower; default for a local read.</param>
    /// <param name="Round">
    /// The last sequence number sent before the read's round started. Responses to later messages confirm the read.
    /// </param>
    /// <param name="Index">The index the read must see.</param>
    /// <param name="Deadline">The tick at which the read times out.</param>
    private readonly record struct Pending(long Id, Member Requester, long Round, LogIndex Index, long Deadline);
}

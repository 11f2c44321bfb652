using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The leader's rules (Raft §5.3, §5.4.2, §6): appending, windowed replication, committing and check-quorum.
/// </summary>
internal sealed class LeaderRules
{
    private readonly ReplicaState _state;
    private readonly UncommittedBytes _uncommitted = new();
    private readonly SnapshotSender _snapshots;
    private readonly WitnessReplication _witnesses;
    private long _heartbeatAt;
    private bool _heartbeatDue;
    private long _learnerBudgetBytes;

    public LeaderRules(ReplicaState state)
    {
        _state = state;
        Peers = new PeerSet(state);
        Clock = new LeaderClock(state.Options.ElectionTimeoutTicks);
        _snapshots = new SnapshotSender(state, Clock);
        _witnesses = new WitnessReplication(state, Peers);
        Space = new FreeSpaceRules(state, Peers);
    }

    public PeerSet Peers { get; }

    public LeaderClock Clock { get; }

    public FreeSpaceRules Space { get; }

    public long TicksUntilHeartbeat => _heartbeatAt + _state.Options.HeartbeatTicks - _state.Now;

    public long LearnerBytesPerTick
    {
        get;
        set
        {
            field = value;
            _learnerBudgetBytes = Math.Min(_learnerBudgetBytes, value);
        }
    } = long.MaxValue;

    public long UncommittedTotal => _uncommitted.Total;

    /// <summary>
    /// True for one election timeout after becoming leader or waking. During this grace period, silent followers are
    /// not marked lost.
    /// </summary>
    private bool IsInGracePeriod => _state.Now - Clock.StartedAt < _state.Options.ElectionTimeoutTicks;

    /// <summary>True during a leadership transfer, when proposals are rejected.</summary>
    public bool IsTransferring { get; set; }

    /// <summary>
    /// Starts the term by appending a no-op, so that entries from earlier terms can be committed (Raft §8).
    /// </summary>
    public void Start()
    {
        Peers.Clear();
        Peers.Rebuild();
        foreach (var peer in Peers.All)
        {
            // Assume that voters are in sync until there has been time to measure their lag.
            var guessedFor = Math.Min(_state.Options.InSyncTicks, _state.Options.ElectionTimeoutTicks);
            if (peer.IsVoter)
                peer.CaughtUpAt = _state.Now - _state.Options.InSyncTicks + guessedFor;
        }

        Clock.Start(_state.Now);
        _witnesses.Start();
        Space.Start();
        _uncommitted.Clear();
        _heartbeatAt = _state.Now;
        _heartbeatDue = false;
        _learnerBudgetBytes = LearnerBytesPerTick;
        IsTransferring = false;
        Append(EntryKind.NoOp, 0, _state.Log.LastAppendTimeMs, null, out _);
    }

    public ProposeResult Propose(
        EntryKind kind,
        long recordSpan,
        long appendTimeMs,
        Payload? payload,
        out LogEntry entry
    )
    {
        entry = default;
        if (_state.Role != RaftRole.Leader)
            return ProposeResult.NotLeader;
        if (IsTransferring)
            return ProposeResult.TransferInProgress;
        var length = payload?.Length ?? 0;
        if (length > 0 && _uncommitted.Total > 0 && _uncommitted.Total + length > _state.Options.MaxUncommittedBytes)
        {
            return ProposeResult.TooManyUncommitted;
        }

        Append(kind, recordSpan, appendTimeMs, payload, out entry);
        return ProposeResult.Accepted;
    }

    /// <summary>
    /// Proposes a membership change. Only one may be in progress, and an entry of the current term must be committed
    /// first (trap 13).
    /// </summary>
    public ProposeResult ProposeConfiguration(RaftConfigurationChange change, long appendTimeMs)
    {
        if (_state.Role != RaftRole.Leader)
            return ProposeResult.NotLeader;
        if (IsTransferring)
            return ProposeResult.TransferInProgress;
        var current = _state.Membership.Current;
        var isSettled =
            _state.HasCommittedOwnTerm && !current.IsJoint && _state.Membership.CurrentIndex <= _state.CommitIndex;
        if (!isSettled || change.TargetFrom(current) is not { } target)
            return ProposeResult.ConfigurationChangeRefused;
        AppendConfiguration(current.HasSameVoters(target) ? target : current.EnterJoint(target), appendTimeMs);
        return ProposeResult.Accepted;
    }

    /// <summary>True for a learner whose catch-up traffic is throttled until a later tick.</summary>
    public bool IsOutOfBudget(Progress peer) => !peer.IsVoter && !peer.IsWitness && _learnerBudgetBytes <= 0;

    public void Tick()
    {
        Clock.TickBegins(_state.Now);
        _snapshots.TickBegins();

        // If a message exceeds one tick's byte budget, the excess is subtracted from the budgets of the following
        // ticks.
        _learnerBudgetBytes = LearnerBytesPerTick + Math.Min(_learnerBudgetBytes, 0);
        if (_state.Now - _heartbeatAt >= _state.Options.HeartbeatTicks)
            _heartbeatDue = true;
        foreach (var peer in Peers.All)
        {
            if (!IsInGracePeriod && !peer.IsLost && !IsActive(peer))
                peer.MarkLost(Clock.Sequence);
            peer.UpdateCaughtUpAt(_state.Log.LastIndex, _state.Now);
            peer.UpdateIsBehind(
                _state.Now,
                _state.Options.InSyncTicks,
                Math.Min(_state.Options.InSyncTicks, _state.Options.ElectionTimeoutTicks)
            );
            _snapshots.ExpireLostChunk(peer);
        }

        _witnesses.Tick();

        // Check-quorum (thesis §6.2): a leader that cannot reach a quorum must step down.
        var timeout = _state.Options.ElectionTimeoutTicks;
        if (!_state.Options.CheckQuorum || _state.Now - Clock.StartedAt < timeout)
            return;
        if (!Clock.WasSentWithin(Peers.SequenceAckedByQuorum(), timeout, _state.Now))
            StepDown();
    }

    public void RequestHeartbeat() => _heartbeatDue = true;

    public void OnAppendResponse(in RaftMessage message, Progress peer)
    {
        if (!Acknowledge(message, peer))
            return;
        if (message.Rejected)
            OnRejection(message, peer);
        else
            peer.WantsCommits = message.WantsCommits;
    }

    /// <summary>Appends a no-op for a follower that is waiting for a commit and already has the whole log.</summary>
    public void OnEntryRequest(in RaftMessage message)
    {
        if (IsTransferring || !_state.HasCommittedOwnTerm || message.LastIndex != _state.Log.LastIndex)
            return;
        Append(EntryKind.NoOp, 0, _state.Log.LastAppendTimeMs, null, out _);
    }

    public void OnHeartbeatResponse(in RaftMessage message, Progress peer)
    {
        if (!Acknowledge(message, peer))
            return;
        peer.IsProbing = false;

        // The follower is behind and has made no progress since the last heartbeat, so probe its position. Skip the
        // probe if its next entry was trimmed, because it needs a snapshot anyway.
        if (
            peer.State == ProgressState.Replicate
            && peer.Match < _state.Log.LastIndex
            && peer.Match == peer.MatchAtHeartbeat
            && peer.Next > peer.Match + 1
            && !NeedsSnapshot(peer)
        )
        {
            SendAppend(peer, peer.Next - 1, requestsResponse: true);
        }

        // The follower restarted in this term. It needs an AppendEntries to revalidate its log before it can advance
        // its commit index.
        if (
            peer.State == ProgressState.Replicate
            && (peer.Match == _state.Log.LastIndex || Space.IsPaused(peer))
            && message.MatchIndex < peer.Match
        )
            SendAppend(peer, peer.Next - 1, requestsResponse: true);

        peer.MatchAtHeartbeat = peer.Match;
    }

    public void OnSnapshotResponse(in RaftMessage message, Progress peer)
    {
        if (!Acknowledge(message, peer))
            return;
        SnapshotSender.OnResponse(message, peer);
    }

    public void OnUnreachable(NodeId node)
    {
        if (Peers.Find(node) is not { IsSelf: false } peer)
            return;
        if (peer.State == ProgressState.Replicate)
            peer.BecomeProbe(peer.Match + 1);
        peer.IsProbing = false;
        peer.SnapshotSentAt = null;
    }

    /// <summary>
    /// Marks the broker's replica as unreachable, even if the group is quiesced or the broker returns immediately.
    /// </summary>
    public void OnBrokerLost(NodeId node)
    {
        foreach (var peer in Peers.All)
        {
            if (peer.Member.Node == node && !peer.IsSelf)
                peer.MarkLost(Clock.Sequence);
        }
    }

    public void OnSnapshotUnavailable(NodeId node)
    {
        if (Peers.Find(node) is { State: ProgressState.Snapshot } peer)
            peer.BecomeProbe(peer.Match + 1);
    }

    /// <summary>
    /// Advances the commit index. Only current-term entries commit by counting replicas; earlier entries commit with
    /// them (Raft §5.4.2).
    /// </summary>
    public void MaybeCommit()
    {
        var index = Peers.AckableByQuorum();
        var commits = index > _state.CommitIndex && _state.Log.TermAt(index) == _state.Term;
        if (commits)
            _state.AdvanceCommit(index);

        // Committed entries still use memory until the leader's disk has them.
        _uncommitted.Free(LogIndex.Min(_state.CommitIndex, _state.Log.AckableIndex));
        if (commits)
            OnCommitted();
    }

    /// <summary>
    /// Sends pending appends and heartbeats. Called once per pump round, so that the round's proposals share a message.
    /// </summary>
    public void Emit()
    {
        var replacesHeartbeat = _state.Options.MinimizesHeartbeats;
        foreach (var peer in Peers.All)
        {
            if (peer.IsSelf)
                continue;
            var next = peer.Next;
            Replicate(peer);
            replacesHeartbeat &= peer.Ackable + 1 == next && peer.Next > next;
        }

        // The current tick is partly over, so a full interval ends one tick later.
        if (replacesHeartbeat)
            _heartbeatAt =
                _state.Now + (2 * _state.Options.HeartbeatTicks < _state.Options.ElectionTimeoutTicks ? 1 : 0);

        if (!_heartbeatDue)
            return;
        _heartbeatDue = false;
        _heartbeatAt = _state.Now;
        foreach (var peer in Peers.All)
        {
            if (peer.IsSelf)
                continue;
            var commitIndex = LogIndex.Min(_state.CommitIndex, peer.Match);
            peer.SentCommit = LogIndex.Max(peer.SentCommit, commitIndex);
            _state.Send(
                _state.To(peer.Member, RaftMessageKind.Heartbeat) with
                {
                    CommitIndex = commitIndex,
                    LastIndex = _state.Log.LastIndex,
                    Sequence = Clock.NextSequence(),
                    Suspect = peer.HasLostTail,
                    SuspectNonce = peer.ClearedNonce,
                }
            );
        }
    }

    public void StepDown() => _state.BecomeFollower(_state.Term, new Member(NodeId.None, Guid.Empty));

    public bool IsActive(Progress peer) =>
        peer.IsSelf
        || (!peer.IsLost && Clock.WasSentWithin(peer.AckedSequence, _state.Options.ElectionTimeoutTicks, _state.Now));

    public bool IsInSync(Progress peer)
    {
        if (peer.IsSelf)
            return true;
        if (peer.HasLostTail || peer.IsUnderSuspicion || peer.IsLost || !(IsInGracePeriod || IsActive(peer)))
            return false;
        if (peer.IsWitness)
            return true;
        if (_witnesses.IsAheadOf(peer) || Space.IsPaused(peer))
            return false;
        return peer.Ackable >= _state.Log.LastIndex
            || (!peer.IsBehind && _state.Now - peer.CaughtUpAt <= _state.Options.InSyncTicks);
    }

    public PeerProgress Describe(Progress peer)
    {
        var ackable = peer.IsSelf ? _state.Log.AckableIndex : peer.Ackable;
        var lagTicks = peer.IsSelf ? 0 : (int)Math.Min(_state.Now - peer.CaughtUpAt, int.MaxValue);
        return new PeerProgress(
            peer.Member,
            peer.IsVoter,
            peer.IsSelf ? _state.Log.LastIndex : peer.Match,
            ackable,
            IsActive(peer),
            IsInSync(peer),
            peer.State == ProgressState.Snapshot,
            peer.HasLostTail,
            lagTicks,
            peer.ReportsSuspect
        )
        {
            IsHeldBack = IsOutOfBudget(peer),
            IsUnreachable = peer.IsLost,
            LacksSpace = Space.LacksSpace(peer),
        };
    }

    public void Validate()
    {
        foreach (var peer in Peers.All)
            peer.Validate(_state.Log.LastIndex);
        Invariant.Check(_uncommitted.Total >= 0);
    }

    /// <summary>
    /// Records a response. Returns false if it is inconsistent with the leader's state, or if the leader stepped down
    /// as a result.
    /// </summary>
    private bool Acknowledge(in RaftMessage message, Progress peer)
    {
        if (peer.IsWitness && HasDiverged(message))
        {
            // Probe the witness. It detects the conflict in the probe and then discards its log.
            peer.BecomeProbe(LogIndex.Min(message.MatchIndex, _state.Log.LastIndex) + 1);
            return false;
        }

        if (message.Sequence > Clock.Sequence || message.MatchIndex > _state.Log.LastIndex)
            return false;
        var flushedMore = peer.Acknowledge(message, Clock.Sequence);
        peer.TrackSuspectState(message, _state.Log.LastIndex, Clock.Sequence);
        peer.FreeWindow();
        if (
            peer.State == ProgressState.Probe
            && !message.Rejected
            && message.Kind == RaftMessageKind.AppendEntriesResponse
            && peer.Match + 1 >= peer.Next
        )
        {
            peer.BecomeReplicate();
        }

        if (peer.State == ProgressState.Snapshot && peer.Match >= peer.Snapshot!.LastIndex)
            peer.BecomeReplicate();
        if (flushedMore)
            MaybeCommit();
        return _state.Role == RaftRole.Leader;
    }

    /// <summary>
    /// Detects a diverged witness. A follower reports its committed entries as matching without comparing them with the
    /// leader's log. A witness may have committed entries that every replica has since lost. Such a witness must not
    /// acknowledge the new entries at those indexes.
    /// </summary>
    private bool HasDiverged(in RaftMessage response) =>
        response.MatchIndex > _state.Log.LastIndex
        || (
            response.LastTerm != Term.Zero
            && response.MatchIndex >= _state.Log.Boundary
            && _state.Log.TermAt(response.MatchIndex) != response.LastTerm
        );

    private void OnRejection(in RaftMessage message, Progress peer)
    {
        // Ignore a stale rejection: the rejected index is now known to match, or a newer probe is in flight.
        if (peer.State == ProgressState.Snapshot || message.PrevIndex <= peer.Match)
            return;
        if (peer.State == ProgressState.Probe && message.PrevIndex != peer.Next - 1)
            return;
        var limit = LogIndex.Min(message.HintIndex, message.PrevIndex - 1);
        var next = _state.Log.LastIndexWithTermAtMost(message.HintTerm, limit) + 1;
        peer.BecomeProbe(next);
    }

    /// <summary>True if the follower's next entry has been trimmed, or a snapshot transfer is in progress.</summary>
    private bool NeedsSnapshot(Progress peer) =>
        peer.State == ProgressState.Snapshot || peer.Next <= _state.Log.Boundary;

    private void Replicate(Progress peer)
    {
        if (NeedsSnapshot(peer))
        {
            _snapshots.Send(peer);
            return;
        }

        if (peer.State == ProgressState.Probe)
        {
            if (peer.IsProbing)
                return;
            var probed = peer.HasProbedWithEntries ? peer.Next - 1 : Limit(peer);
            peer.IsProbing = true;
            peer.HasProbedWithEntries |= probed >= peer.Next;
            SendAppend(peer, probed, requestsResponse: true);
            return;
        }

        var sent = false;
        while (peer.Next <= _state.Log.LastIndex && !IsWindowFull(peer))
        {
            var last = Limit(peer);
            if (last < peer.Next || IsThrottled(peer, last))
                break;
            SendAppend(peer, last, requestsResponse: false);
            peer.Sent(last);
            sent = true;
        }

        // No entries are left to carry the new commit index, so send it now instead of with the next proposal.
        if (
            (_state.Options.AnnounceCommits || peer.WantsCommits)
            && !sent
            && peer.Next > _state.Log.LastIndex
            && peer.SentCommit < _state.CommitIndex
        )
            SendAppend(peer, peer.Next - 1, requestsResponse: false);
    }

    /// <summary>A member without space may drop what it gets, so it gets one message at a time.</summary>
    private bool IsWindowFull(Progress peer) =>
        peer.IsWindowFull || (Space.LacksSpace(peer) && peer.Next > peer.Match + 1);

    /// <summary>
    /// Throttles learner catch-up. A message that reaches the log end is exempt; otherwise the learner could never keep
    /// up with new writes and be promoted.
    /// </summary>
    private bool IsThrottled(Progress peer, LogIndex last)
    {
        if (peer.IsVoter || peer.IsWitness || last >= _state.Log.LastIndex)
            return false;
        if (_learnerBudgetBytes <= 0)
            return true;
        _learnerBudgetBytes -= _state.Options.MaxAppendBytes;
        return false;
    }

    /// <summary>
    /// Returns the last index of the next message, or <c>peer.Next - 1</c> if it is empty. Witnesses get no payloads,
    /// so no byte limit applies.
    /// </summary>
    private LogIndex Limit(Progress peer)
    {
        if (peer.IsWitness)
            return LogIndex.Min(
                LogIndex.Max(_witnesses.EndFor(peer), peer.Next - 1),
                peer.Next + WitnessReplication.IndexesMax
            );
        return peer.Next > _state.Log.LastIndex || Space.IsPaused(peer)
            ? peer.Next - 1
            : _state.Log.LimitBytes(peer.Next, _state.Options.MaxAppendBytes);
    }

    private void SendAppend(Progress peer, LogIndex last, bool requestsResponse)
    {
        peer.SentCommit = _state.CommitIndex;
        _state.Send(
            _state.To(peer.Member, RaftMessageKind.AppendEntries) with
            {
                PrevIndex = peer.Next - 1,
                PrevTerm = _state.Log.TermAt(peer.Next - 1),
                LastIndex = last,
                CommitIndex = _state.CommitIndex,
                Sequence = Clock.NextSequence(),
                RequestsResponse = requestsResponse,
                Suspect = peer.HasLostTail,
                SuspectNonce = peer.ClearedNonce,
            }
        );
    }

    private void OnCommitted()
    {
        var membership = _state.Membership;
        if (membership.CurrentIndex > _state.CommitIndex)
            return;
        if (membership.Current.IsJoint)
        {
            // The joint configuration (C_old,new) is now committed by both majorities (trap 14). The final
            // configuration (C_new) is appended automatically, even under a new leader.
            AppendConfiguration(membership.Current.LeaveJoint(), _state.Log.LastAppendTimeMs);
        }
        else if (!membership.IsVoter(_state.Self))
        {
            LeaveLeadership();
        }
    }

    /// <summary>
    /// Steps down once this leader's removal is committed (Raft §6). Sends TimeoutNow to the best successor to avoid an
    /// election timeout.
    /// </summary>
    private void LeaveLeadership()
    {
        Progress? best = null;
        foreach (var peer in Peers.All)
        {
            if (peer.IsVoter && !peer.IsSelf && !peer.IsWitness && (best is null || peer.Match > best.Match))
                best = peer;
        }

        if (best is not null)
        {
            SendAppend(best, best.Next - 1, requestsResponse: false);
            _state.Send(_state.To(best.Member, RaftMessageKind.TimeoutNow) with { Sequence = Clock.NextSequence() });
        }

        StepDown();
    }

    private void AppendConfiguration(RaftConfiguration configuration, long appendTimeMs)
    {
        // Configuration entries are rare, so use a throwaway pool. It then does not matter whether the payload is
        // released.
        var payload = new PayloadPool(retainedBytesMax: 0).Copy(configuration.ToBytes());
        Append(EntryKind.Configuration, 0, appendTimeMs, payload, out var entry);
        _state.Membership.Append(entry.Index, configuration);
        _state.ConfigurationChanged = true;
        Peers.Rebuild();
    }

    private void Append(EntryKind kind, long recordSpan, long appendTimeMs, Payload? payload, out LogEntry entry)
    {
        entry = new LogEntry
        {
            Kind = kind,
            Index = _state.Log.LastIndex + 1,
            Term = _state.Term,
            BaseOffset = _state.Log.EndOffset,
            RecordSpan = recordSpan,
            AppendTimeMs = appendTimeMs,
            Payload = payload,
        };
        _state.Log.Append(entry);
        Space.Appended(entry);
        _uncommitted.Add(entry.Index, entry.PayloadLength);
    }
}

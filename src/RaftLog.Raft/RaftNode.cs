using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The Raft state machine of one replica. It emits effects and performs no I/O. Not thread-safe: only the group's pump
/// calls it. Deterministic: the same calls and random numbers give the same effects. README.md lists the caller's
/// duties.
/// </summary>
public sealed class RaftNode
{
    private readonly ReplicaState _state;
    private readonly ElectionRules _election;
    private readonly FollowerRules _follower;
    private readonly LeaderRules _leader;
    private readonly ReadRules _reads;
    private readonly TransferRules _transfer;
    private readonly SnapshotReceiver _snapshots;
    private readonly QuiescenceRules _quiescence;
    private Term _leadingTerm = Term.None;
    private LogIndex _handedOutCommit;
    private bool _isReadyOut;

    /// <summary>Starts as a follower from the restored state, without emitting effects.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    /// <exception cref="InvalidHardStateException">
    /// The log is ahead of the hard state: the replica must not start.
    /// </exception>
    /// <exception cref="InvariantBrokenException">The restored state is inconsistent.</exception>
    public RaftNode(RaftOptions options, RestoredState restored, ILogView log, IRandom random)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(restored);
        ArgumentNullException.ThrowIfNull(log);
        ArgumentNullException.ThrowIfNull(random);
        _state = new ReplicaState(options, restored, log, random);
        _election = new ElectionRules(_state);
        _follower = new FollowerRules(_state);
        _leader = new LeaderRules(_state);
        _reads = new ReadRules(_state, _leader);
        _transfer = new TransferRules(_state, _leader);
        _snapshots = new SnapshotReceiver(_state);
        _quiescence = new QuiescenceRules(_state, _leader);
        _handedOutCommit = _state.CommitIndex;
    }

    /// <summary>The id of the broker that hosts this replica.</summary>
    public NodeId SelfId => _state.Self.Node;

    /// <summary>This replica's identity on its disk.</summary>
    public Guid ReplicaUuid => _state.Self.ReplicaUuid;

    /// <summary>The current role.</summary>
    public RaftRole Role => _state.Role;

    /// <summary>
    /// True if this replica is the leader. Serving reads also requires <see cref="HasCommittedOwnTerm"/>.
    /// </summary>
    public bool IsLeader => _state.Role == RaftRole.Leader;

    /// <summary>
    /// True for a leader that has committed an entry in its term, so its commit index covers all acknowledged writes.
    /// </summary>
    public bool HasCommittedOwnTerm => _state.HasCommittedOwnTerm;

    /// <summary>The current term. It becomes durable with the hard state.</summary>
    public Term Term => _state.Term;

    /// <summary>The leader of <see cref="Term"/>, or <see cref="NodeId.None"/> if unknown.</summary>
    public NodeId LeaderId => _state.Leader.Node;

    /// <summary>
    /// The ticks after which a follower campaigns unless its leader sends a message; 0 without a leader to follow.
    /// </summary>
    public long TicksUntilElection => IsLeader || LeaderId.IsNone ? 0 : _state.ElectionDeadline - _state.Now;

    /// <summary>
    /// The ticks after which a leader sends heartbeats unless appends replace them; 0 for any other role.
    /// </summary>
    public long TicksUntilHeartbeat => IsLeader ? _leader.TicksUntilHeartbeat : 0;

    /// <summary>The highest index known to be committed (inclusive).</summary>
    public LogIndex CommitIndex => _state.CommitIndex;

    /// <summary>The last index of the log, including entries not yet handed out.</summary>
    public LogIndex LastIndex => _state.Log.LastIndex;

    /// <summary>The highest index this replica may acknowledge, as set by <see cref="EntriesAckable"/>.</summary>
    public LogIndex AckableIndex => _state.Log.AckableIndex;

    /// <summary>On a leader, the base offset of the next proposal.</summary>
    public Offset EndOffset => _state.Log.EndOffset;

    /// <summary>The active configuration: the newest in the log, committed or not.</summary>
    public RaftConfiguration Configuration => _state.Membership.Current;

    /// <summary>
    /// The log index of <see cref="Configuration"/>, which is committed once <see cref="CommitIndex"/> reaches it.
    /// </summary>
    public LogIndex ConfigurationIndex => _state.Membership.CurrentIndex;

    /// <summary>The newest configuration known to be committed, and therefore safe to publish.</summary>
    public RaftConfiguration CommittedConfiguration => _state.Membership.LastCommitted;

    /// <summary>The log index of <see cref="CommittedConfiguration"/>.</summary>
    public LogIndex CommittedConfigurationIndex => _state.Membership.LastCommittedIndex;

    /// <summary>True if this replica is a voter in the active configuration.</summary>
    public bool IsVoter => _state.IsVoter;

    /// <summary>
    /// True while this replica may have lost acknowledged entries; its vote then counts only in a unanimous election.
    /// The driver must persist this flag across restarts.
    /// </summary>
    public bool IsSuspect => _state.IsSuspect;

    /// <summary>True while a lost log is being refilled. The driver must persist this flag across restarts.</summary>
    public bool IsRefilling => _state.IsRefilling;

    /// <summary>True while <see cref="RestoredState.MissedConfiguration"/> applies to this replica.</summary>
    public bool HasMissedConfiguration => _state.HasMissedConfiguration;

    /// <summary>The <see cref="RestoredState.ElectionFloor"/> for reopening this replica in the same process.</summary>
    public LogPosition? ElectionFloor => _state.ElectionFloor;

    /// <summary>
    /// True for a leader that won by a unanimous vote without a majority of non-suspect voters. Acknowledged entries
    /// may be missing, which is reported to the operator (ADR 0006).
    /// </summary>
    public bool ElectedBySuspects => _state.ElectedBySuspects;

    /// <summary>This replica's eligibility for leadership. May be changed at any time between calls.</summary>
    public Willingness Willingness
    {
        get => _state.Willingness;
        set => _state.Willingness = value;
    }

    /// <summary>
    /// The leader's catch-up budget in bytes per tick, shared by the group's lagging learners; at least 0. Traffic
    /// needed to keep up with new writes is not counted.
    /// </summary>
    public long LearnerBytesPerTick
    {
        get => _leader.LearnerBytesPerTick;
        set => _leader.LearnerBytesPerTick = value;
    }

    /// <summary>
    /// The brokers that are short of disk space; empty by default. A leader sends records to a full voter only if it
    /// cannot commit without that voter, and none to a learner that is low on space. May be replaced at any time
    /// between calls.
    /// </summary>
    public IReadOnlyDictionary<NodeId, SpaceLevel> SpaceLevels
    {
        get => _leader.Space.Levels;
        set => _leader.Space.Levels = value;
    }

    /// <summary>True if this follower asks for <see cref="RaftOptions.AnnounceCommits"/> for itself.</summary>
    public bool WantsCommits
    {
        get => _follower.WantsCommits;
        set => _follower.WantsCommits = value;
    }

    /// <summary>True during a leadership transfer, when proposals are rejected.</summary>
    public bool IsTransferring => _leader.IsTransferring && IsLeader;

    /// <summary>
    /// Payload bytes appended by this leader that are not yet both committed and locally durable; 0 on a non-leader.
    /// </summary>
    public long UncommittedBytes => IsLeader ? _leader.UncommittedTotal : 0;

    /// <summary>True while quiesced. The replica then needs no ticks, and new input wakes it.</summary>
    public bool IsQuiesced => _quiescence.IsQuiesced;

    /// <summary>
    /// True for an idle leader that may quiesce: every responsive member holds the whole log durably and has been sent
    /// the final commit index. See <see cref="QuiescedGroups"/> for the protocol.
    /// </summary>
    public bool MayQuiesce => _reads.IsIdle && !IsTransferring && _quiescence.LeaderMayQuiesce(HasEffects());

    /// <summary>
    /// Quiesces a leader whose followers have agreed, or a follower whose leader requests it with the given term and
    /// last index.
    /// </summary>
    /// <returns>False if this replica's state does not match; it then stays awake.</returns>
    public bool TryQuiesce(NodeId leader, Term term, LogIndex lastIndex)
    {
        Enter();
        return _reads.IsIdle && !IsTransferring && _quiescence.TryQuiesce(leader, term, lastIndex, HasEffects());
    }

    /// <summary>Wakes a quiesced replica. Leases and liveness tracking are reset.</summary>
    /// <param name="leaderLost">
    /// True if the leader's broker is down or has restarted; the replica campaigns after the jitter.
    /// </param>
    /// <param name="jitterTicks">Spreads the campaigns of many groups; at least 0.</param>
    public void Wake(bool leaderLost = false, int jitterTicks = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(jitterTicks);
        _quiescence.Wake();
        if (leaderLost && !IsLeader)
            _state.LoseLeader(jitterTicks);
    }

    /// <summary>
    /// Sets <see cref="IsSuspect"/>, because the data on disk may be older than what this replica has acknowledged.
    /// </summary>
    public void Distrust()
    {
        Enter();
        _quiescence.Wake();
        if (_state.HasCommittedOwnTerm)
            return; // this leader has every committed entry
        // Step down, because this replica's vote for itself was counted before it became suspect.
        if (_state.Role != RaftRole.Follower)
            _state.BecomeFollower(_state.Term, new Member(NodeId.None, Guid.Empty));
        _state.MarkSuspect();
        ApplyRoleChange();
    }

    /// <summary>Advances logical time by one tick.</summary>
    public void Tick()
    {
        Enter();
        _quiescence.Wake();
        _state.AdvanceTick();
        _reads.Tick();
        if (IsLeader)
        {
            _transfer.Tick();
            _leader.Tick();
        }
        else
        {
            _election.Tick();
        }

        ApplyRoleChange();
    }

    /// <summary>
    /// Starts an election immediately, for the first replica of a new group or a restarted single-replica group. Does
    /// nothing if this replica is already the leader or is not a voter.
    /// </summary>
    public void Campaign()
    {
        Enter();
        _quiescence.Wake();
        _election.Campaign();
        ApplyRoleChange();
    }

    /// <summary>
    /// Handles a message from a peer. Malformed and stale messages, and responses from non-members, are ignored.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="entries">
    /// The entries of an AppendEntries, contiguous from its <see cref="RaftMessage.PrevIndex"/>; payloads are borrowed.
    /// </param>
    public void Step(in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        Enter();
        _quiescence.Wake();
        if (IsForThisReplica(message) && CheckTerm(message))
            Dispatch(message, entries);
        ApplyRoleChange();
    }

    /// <summary>Appends an entry if this replica is the leader.</summary>
    /// <param name="kind">Data, command or gap. Only the core creates no-op and configuration entries.</param>
    /// <param name="recordSpan">
    /// The number of offsets the entry occupies: last offset delta + 1 for data, any for a gap, otherwise 0.
    /// </param>
    /// <param name="appendTimeMs">
    /// The leader's wall clock in ms since the Unix epoch. Stored, but not used for Raft decisions.
    /// </param>
    /// <param name="payload">
    /// The bytes, borrowed until the Ready that holds the entry is advanced; null for none.
    /// </param>
    /// <param name="entry">The entry as it will be in the next Ready: index, term and base offset are final.</param>
    public ProposeResult Propose(
        EntryKind kind,
        long recordSpan,
        long appendTimeMs,
        Payload? payload,
        out LogEntry entry
    )
    {
        if (kind is not (EntryKind.Data or EntryKind.Command or EntryKind.Gap))
            throw new ArgumentOutOfRangeException(nameof(kind));
        if (kind == EntryKind.Gap && payload is not null)
            throw new ArgumentException("A gap has no payload.", nameof(payload));
        ArgumentOutOfRangeException.ThrowIfNegative(recordSpan);
        Enter();
        _quiescence.Wake();
        return _leader.Propose(kind, recordSpan, appendTimeMs, payload, out entry);
    }

    /// <summary>
    /// Proposes a membership change on the leader. A voter change goes through a joint phase that ends automatically; a
    /// learner change does not. The change applies on append, and completes when <see cref="ConfigurationIndex"/> is
    /// committed and the configuration is not joint.
    /// </summary>
    public ProposeResult ProposeConfiguration(RaftConfigurationChange change, long appendTimeMs)
    {
        ArgumentNullException.ThrowIfNull(change);
        Enter();
        _quiescence.Wake();
        return _leader.ProposeConfiguration(change, appendTimeMs);
    }

    /// <summary>
    /// Requests a read index that covers all writes acknowledged before this call. A follower forwards the request to
    /// the leader. Produces one <see cref="ReadState"/> within two election timeouts.
    /// </summary>
    /// <returns>The id of this attempt, unique within this incarnation.</returns>
    public long RequestRead()
    {
        Enter();
        _quiescence.Wake();
        return _reads.Request();
    }

    /// <summary>
    /// Asks the leader to append a no-op, for a caught-up follower that is waiting for a commit. Does nothing in other
    /// roles.
    /// </summary>
    public void RequestEntry()
    {
        Enter();
        _quiescence.Wake();
        _follower.RequestEntry();
    }

    /// <summary>
    /// Gets a read index without a round trip if the lease is valid. A sole voter always holds the lease once it has
    /// committed in its term.
    /// </summary>
    /// <param name="index">The index the read must see.</param>
    /// <param name="overdueTicks">
    /// The ticks (rounded up) that have elapsed on the monotonic clock but were not yet delivered. The driver reads the
    /// clock right before the call, so that a paused process does not read under an expired lease (trap 18).
    /// </param>
    public bool TryLeaseRead(out LogIndex index, int overdueTicks = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(overdueTicks);
        index = default;
        return !IsQuiesced && _reads.TryLease(overdueTicks, _transfer.IsLeaseReleased, out index);
    }

    /// <summary>
    /// Starts a leadership transfer. Proposals are rejected until the leader changes or an election timeout passes.
    /// </summary>
    /// <returns>
    /// <see cref="ProposeResult.ConfigurationChangeRefused"/> if the target is not an eligible voter.
    /// </returns>
    public ProposeResult TransferLeadership(NodeId target)
    {
        Enter();
        _quiescence.Wake();
        return _transfer.Transfer(target);
    }

    /// <summary>True for a leader whose other voters can elect one of themselves without its vote.</summary>
    public bool IsDispensable => IsLeader && _transfer.CanOthersElect();

    /// <summary>
    /// Gives up leadership without a successor, provided that the other voters can elect a leader without this replica.
    /// </summary>
    public void StepDownIfDispensable()
    {
        Enter();
        if (IsDispensable && !IsTransferring && !IsQuiesced)
            _leader.StepDown();
    }

    /// <summary>Reports that a hard state is durable. Reports may be delayed, but must be in order.</summary>
    public void HardStatePersisted(in HardState state)
    {
        _state.Persisted(state);
        _election.OnHardStateDurable();
        ApplyRoleChange();
    }

    /// <summary>
    /// Reports that entries up to <paramref name="lastIndex"/> may be acknowledged: they are durable, or written in a
    /// group that requires no fsync. A replica that later loses them must restart with
    /// <see cref="RestoredState.IsSuspect"/>. Ignored if the log has since been truncated or reset
    /// (<see cref="Ready.LogGeneration"/>), or if the entry has a different term.
    /// </summary>
    public void EntriesAckable(LogIndex lastIndex, Term term, long logGeneration)
    {
        if (!_state.Log.Ackable(lastIndex, term, logGeneration))
            return;
        if (IsLeader)
        {
            _leader.MaybeCommit();
            _state.ReevaluateSuspect();
        }
        else
        {
            _follower.OnAckable();
        }

        ApplyRoleChange();
    }

    /// <summary>
    /// Reports that a chunk from <see cref="Ready.SnapshotChunks"/> is written (not necessarily durable).
    /// </summary>
    public void SnapshotChunkWritten(in SnapshotChunk chunk) => _snapshots.OnChunkWritten(chunk);

    /// <summary>
    /// Reports that <see cref="Ready.InstallSnapshot"/> is durable, and the log and state machine have been reset to
    /// it.
    /// </summary>
    public void SnapshotInstalled(SnapshotDescriptor snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        Enter();
        _snapshots.OnInstalled(snapshot);
        _handedOutCommit = LogIndex.Max(_handedOutCommit, _state.CommitIndex);
    }

    /// <summary>
    /// Reports a failed chunk write or snapshot install (CRC mismatch). The leader resends the snapshot from the start.
    /// </summary>
    public void SnapshotInstallFailed(SnapshotDescriptor snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        _snapshots.OnFailed(snapshot);
    }

    /// <summary>Reports a new snapshot that this replica can send to followers.</summary>
    public void SnapshotTaken(SnapshotDescriptor snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        Invariant.Check(snapshot.LastIndex <= CommitIndex);
        if (_state.Snapshot is null || snapshot.LastIndex > _state.Snapshot.LastIndex)
            _state.Snapshot = snapshot;
    }

    /// <summary>
    /// Reports that the snapshot being sent to a follower no longer exists. The follower gets the newest snapshot
    /// instead.
    /// </summary>
    public void SnapshotUnavailable(NodeId follower)
    {
        if (IsLeader)
            _leader.OnSnapshotUnavailable(follower);
    }

    /// <summary>
    /// Reports dropped messages or a broken connection to a peer. In-flight data is resent when the peer responds.
    /// </summary>
    public void PeerUnreachable(NodeId peer)
    {
        if (IsLeader)
            _leader.OnUnreachable(peer);
    }

    /// <summary>
    /// Reports that a broker is down or has restarted. Its replica is neither active nor in sync until it responds and
    /// catches up. Does not wake the group.
    /// </summary>
    public void BrokerLost(NodeId broker)
    {
        if (IsLeader)
            _leader.OnBrokerLost(broker);
    }

    /// <summary>Collects the pending effects. Returns false if there are none.</summary>
    public bool TryTakeReady(out Ready ready)
    {
        Enter();
        Emit();
        if (!HasEffects())
        {
            ready = default;
            return false;
        }

        _isReadyOut = true;
        var hardState = _state.HardState != _state.HandedOut ? _state.HardState : (HardState?)null;
        var install = _snapshots.HandOut();
        var entries = _state.Log.HandOut(out var truncateFrom);
        ready = new Ready
        {
            HardState = hardState,
            InstallSnapshot = install,
            TruncateFrom = truncateFrom,
            Entries = entries,
            LogGeneration = _state.Log.Generation,
            Messages = _state.Messages.HandOut(),
            CommitIndex = _state.CommitIndex,
            ReadStates = _state.ReadStates.HandOut(),
            SnapshotChunks = _state.SnapshotChunks.HandOut(),
            SnapshotWanted = _state.SnapshotWanted,
            RoleChanged = _state.RoleChanged,
            ConfigurationChanged = _state.ConfigurationChanged,
        };
        _state.HandedOut = _state.HardState;
        _handedOutCommit = _state.CommitIndex;
        _state.SnapshotWanted = _state.RoleChanged = _state.ConfigurationChanged = false;
        return true;
    }

    /// <summary>Reports that the last Ready has been executed: the log reflects its truncation and entries.</summary>
    public void Advance()
    {
        Invariant.Check(_isReadyOut);
        _isReadyOut = false;
        _state.Log.Advance();
        _state.Messages.Advance();
        _state.ReadStates.Advance();
        _state.SnapshotChunks.Advance();
    }

    /// <summary>
    /// Gets the progress of a member, possibly the leader itself. Returns false on a non-leader and for non-members.
    /// </summary>
    public bool TryGetProgress(NodeId node, out PeerProgress progress)
    {
        progress = default;
        if (!IsLeader || _leader.Peers.Find(node) is not { } peer)
            return false;
        progress = _leader.Describe(peer);
        return true;
    }

    /// <summary>
    /// Fills <paramref name="destination"/> with the members' progress, by node; returns how many there are.
    /// </summary>
    public int CopyProgress(Span<PeerProgress> destination)
    {
        if (!IsLeader)
            return 0;
        var peers = _leader.Peers.All;
        for (var i = 0; i < peers.Length && i < destination.Length; i++)
            destination[i] = _leader.Describe(peers[i]);
        return peers.Length;
    }

    /// <summary>
    /// Counts the non-witness voters, including the leader, that have acknowledged <paramref name="index"/>. A write
    /// may require more replicas than the majority that commits it. Returns 0 on a non-leader.
    /// </summary>
    public int CountVotersHolding(LogIndex index)
    {
        if (!IsLeader)
            return 0;
        var count = 0;
        foreach (var peer in _leader.Peers.All)
        {
            if (peer.IsVoter && !peer.IsWitness && (peer.IsSelf ? AckableIndex : peer.Ackable) >= index)
                count++;
        }

        return count;
    }

    /// <summary>
    /// False on a leader that could commit new records only with the help of a full disk. The driver should then
    /// propose none, so that the commands that free space are not queued behind them.
    /// </summary>
    /// <param name="replicasMin">The number of non-witness voters, including the leader, that must store them.</param>
    public bool HasSpaceForRecords(int replicasMin) => !IsLeader || _leader.Space.HasSpaceForRecords(replicasMin);

    /// <summary>Checks the invariants that hold between calls.</summary>
    /// <exception cref="InvariantBrokenException">An invariant is broken: the group must stop.</exception>
    public void Validate()
    {
        // During a snapshot install, the driver's log is ahead of the core's state.
        if (_state.Installing is not null)
            return;
        _state.Validate();
        if (IsLeader)
            _leader.Validate();
    }

    private void Enter() => Invariant.Check(!_isReadyOut);

    private bool IsForThisReplica(in RaftMessage message) =>
        message.To == SelfId
        && message.From != SelfId
        && !message.From.IsNone
        && (message.ToReplica == Guid.Empty || message.ToReplica == ReplicaUuid)
        && (!message.IsResponse || IsFromCounterpart(message));

    /// <summary>
    /// True if a response comes from the leader or from a member with a matching UUID. Other responses are not
    /// accepted.
    /// </summary>
    private bool IsFromCounterpart(in RaftMessage message)
    {
        var sender = new Member(message.From, message.FromReplica);
        return Configuration.IsMember(sender) || sender == _state.Leader;
    }

    /// <summary>
    /// The common term check (Raft figure 2, rules for all servers). Returns false if the message must not be
    /// dispatched.
    /// </summary>
    private bool CheckTerm(in RaftMessage message)
    {
        if (message.Term > Term)
        {
            // The term must not be raised by a pre-vote, or by a vote request that arrives while the leader is alive.
            if (message.Kind == RaftMessageKind.PreVoteRequest)
                return true;
            if (message.Kind == RaftMessageKind.VoteRequest && _state.IsInLeaderLease && !message.IsLeadershipTransfer)
                return false;
            _state.BecomeFollower(message.Term, LeaderIn(message));
            return true;
        }

        if (message.Term < Term)
        {
            if (message.IsFromLeader && message.Kind != RaftMessageKind.TimeoutNow)
                _follower.RespondToStaleLeader(message);

            // A lagging voter grants a pre-vote with its own, lower term. CampaignTerm identifies the round.
            return message.Kind
                is RaftMessageKind.PreVoteRequest
                    or RaftMessageKind.VoteRequest
                    or RaftMessageKind.PreVoteResponse;
        }

        // Election safety: there is at most one leader per term.
        if (!message.IsFromLeader || message.Kind == RaftMessageKind.TimeoutNow)
            return true;
        Invariant.Check(Role != RaftRole.Leader);
        if (Role != RaftRole.Follower || LeaderId.IsNone)
            _state.BecomeFollower(Term, LeaderIn(message));
        Invariant.Check(_state.Leader.Node == message.From);
        return true;
    }

    private static Member LeaderIn(in RaftMessage message) =>
        message.IsFromLeader && message.Kind != RaftMessageKind.TimeoutNow
            ? new Member(message.From, message.FromReplica)
            : new Member(NodeId.None, Guid.Empty);

    private void Dispatch(in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        var sender = new Member(message.From, message.FromReplica);
        if (message.IsFromLeader && sender == _state.Leader)
        {
            _state.RecordLeaderContact(message.Sequence);
            _follower.OnSuspicion(message);
        }

        var peer = IsLeader && message.IsResponse ? _leader.Peers.Find(sender) : null;
        switch (message.Kind)
        {
            case RaftMessageKind.PreVoteRequest:
                _election.OnPreVoteRequest(message);
                break;
            case RaftMessageKind.VoteRequest:
                _election.OnRequestVote(message);
                break;
            case RaftMessageKind.PreVoteResponse or RaftMessageKind.VoteResponse:
                _election.OnVote(message, sender);
                break;
            case RaftMessageKind.AppendEntries:
                _follower.OnAppendEntries(message, entries);
                break;
            case RaftMessageKind.Heartbeat:
                _follower.OnHeartbeat(message);
                break;
            case RaftMessageKind.InstallSnapshot:
                _snapshots.OnInstallSnapshot(message);
                break;
            case RaftMessageKind.TimeoutNow:
                _election.OnTimeoutNow(message);
                break;
            case RaftMessageKind.ReadIndexRequest:
                _reads.OnRequest(message);
                break;
            case RaftMessageKind.ReadIndexResponse when sender == _state.Leader:
                _reads.OnResponse(message);
                break;
            case RaftMessageKind.AppendEntriesResponse when peer is not null:
                if (message.IsFollowerRequest && !_transfer.Declined(sender))
                    _leader.OnEntryRequest(message);
                _leader.OnAppendResponse(message, peer);
                break;
            case RaftMessageKind.HeartbeatResponse when peer is not null:
                _leader.OnHeartbeatResponse(message, peer);
                break;
            case RaftMessageKind.InstallSnapshotResponse when peer is not null:
                _leader.OnSnapshotResponse(message, peer);
                break;
            default:
                break;
        }

        if (message.IsFromLeader)
            _state.CheckObsoleteConfiguration(
                _state.Membership.Current,
                _state.Membership.CurrentIndex,
                message.CommitIndex
            );
    }

    /// <summary>Sets up or tears down leader state after a role change.</summary>
    private void ApplyRoleChange()
    {
        if (IsLeader && _leadingTerm != Term)
        {
            _leadingTerm = Term;
            _leader.Start();
        }
        else if (!IsLeader && _leadingTerm != Term.None)
        {
            _leadingTerm = Term.None;
            _transfer.Abort();
        }
    }

    private void Emit()
    {
        _reads.Emit();
        if (IsLeader)
        {
            _transfer.Emit();
            _leader.Emit();
        }
        else
        {
            _follower.Emit();
        }
    }

    private bool HasEffects() =>
        _state.HardState != _state.HandedOut
        || _state.Log.HasEffects
        || _snapshots.ToInstall is not null
        || _state.Messages.HasNew
        || _state.ReadStates.HasNew
        || _state.SnapshotChunks.HasNew
        || _state.CommitIndex > _handedOutCommit
        || _state.RoleChanged
        || _state.ConfigurationChanged
        || _state.SnapshotWanted;
}

using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The state shared by a replica's rule classes: the state of Raft figure 2, the timers, and the effects for the next
/// <see cref="Ready"/>. Only this class changes the term, vote, role, leader and commit index.
/// </summary>
internal sealed class ReplicaState
{
    /// <summary>Far more than the elections since a backup, and far less than an unclean election's step.</summary>
    private const int LostTermsMax = 10_000;

    private readonly IRandom _random;
    private int _electionTimeout;
    private bool _mayHaveLostTerms;
    private LogIndex? _missedConfiguration;

    public ReplicaState(RaftOptions options, RestoredState restored, ILogView log, IRandom random)
    {
        options.Validate();
        Options = options;
        _random = random;
        Self = new Member(options.SelfId, restored.HardState.ReplicaUuid);
        IsWitness = Self.IsWitness;
        Log = new LogTail(log, restored.AckableIndex);
        Membership = new Membership(Log.Boundary, restored.Configuration, restored.LaterConfigurations);
        Term = restored.HardState.Term;
        Vote = restored.HardState.Vote;
        Durable = HandedOut = restored.HardState;
        CommitIndex = ValidatedIndex = restored.CommitIndex;
        if (restored.IsSuspect || restored.IsRefilling)
            MarkSuspect();
        IsRefilling = restored.IsRefilling;
        Snapshot = restored.Snapshot;
        ElectionFloor = restored.ElectionFloor;
        _missedConfiguration = restored.MissedConfiguration;
        _mayHaveLostTerms = restored.MayHaveLostTerms;

        // The log ends before the last reported configuration, so it has missed a membership change. This matters even
        // if later changes restored the same voters, because a candidate may hold one of the configurations in between.
        if (
            IsSuspect
            && !IsRefilling
            && ElectionFloor is { } floor
            && Membership.CurrentIndex < floor.Index
            && !LastPosition.Reaches(floor)
        )
            _missedConfiguration ??= floor.Index;

        // Trap 9: if the log's term exceeds the persisted term, the hard state was lost, including the vote.
        if (Term < Log.LastTerm)
            throw new InvalidHardStateException(Term, Log.LastTerm);
        Invariant.Check(CommitIndex >= Log.Boundary && CommitIndex <= Log.LastIndex);
        Invariant.Check(restored.AckableIndex <= Log.LastIndex);

        // A leader's lease may still rely on a restarted replica withholding its vote. A new group has no such lease.
        LastLeaderContact = options.LeaseReads && Term > Term.Zero ? 0 : long.MinValue / 2;
        RestartElectionTimer(newTimeout: true);
    }

    public RaftOptions Options { get; }

    public Member Self { get; }

    public bool IsWitness { get; }

    public LogTail Log { get; }

    public Membership Membership { get; }

    public RaftRole Role { get; private set; }

    public Term Term { get; private set; }

    public NodeId Vote { get; private set; }

    /// <summary>
    /// The UUID of the replica voted for. Empty after a restart, because the hard state stores only the node id.
    /// </summary>
    public Guid VoteReplica { get; private set; }

    public Member Leader { get; private set; } = new(NodeId.None, Guid.Empty);

    /// <summary>The last hard state reported durable.</summary>
    public HardState Durable { get; private set; }

    public HardState HandedOut { get; set; }

    public LogIndex CommitIndex { get; private set; }

    /// <summary>
    /// The highest index known to match the current leader's log. Later entries are never acknowledged or committed.
    /// </summary>
    public LogIndex ValidatedIndex { get; private set; }

    /// <summary>
    /// The term at <see cref="ValidatedIndex"/>, which a witness reports to its leader; 0 for other replicas.
    /// </summary>
    public Term WitnessedTerm => IsWitness && Installing is null ? Log.TermAt(ValidatedIndex) : Term.Zero;

    /// <summary>The highest <see cref="RaftMessage.Sequence"/> processed from the current leader.</summary>
    public long LastSequence { get; private set; }

    /// <summary>True when this replica may have lost entries it acknowledged.</summary>
    public bool IsSuspect { get; private set; }

    /// <summary>True while the log is being refilled and may contain only obsolete configurations.</summary>
    public bool IsRefilling { get; private set; }

    public bool HasMissedConfiguration => _missedConfiguration is not null;

    /// <summary>
    /// See <see cref="RestoredState.ElectionFloor"/>. It rises with the first commit of each term, and with each
    /// committed membership change.
    /// </summary>
    public LogPosition? ElectionFloor { get; private set; }

    public LogPosition LastPosition => new(Log.LastTerm, Log.LastIndex);

    /// <summary>
    /// True if this replica's log allows it to campaign. False while the log is known to lack the group's
    /// configuration, or is empty and being refilled.
    /// </summary>
    public bool IsEligibleCandidate =>
        Supports(LastPosition)
        && !(IsRefilling && Log.LastIndex == LogIndex.Zero)
        && (ElectionFloor is not null || !HasMissedConfiguration);

    /// <summary>
    /// Identifies the current suspect state, so that only a message with this nonce can clear the state; 0 if the
    /// replica is not suspect.
    /// </summary>
    public long SuspectNonce { get; private set; }

    /// <summary>
    /// True if this term was won only by a unanimous vote that included suspects. Acknowledged entries may be missing.
    /// </summary>
    public bool ElectedBySuspects { get; set; }

    /// <summary>The snapshot that the driver is installing. The log must not change in the meantime.</summary>
    public SnapshotDescriptor? Installing { get; set; }

    /// <summary>The newest snapshot this replica can send.</summary>
    public SnapshotDescriptor? Snapshot { get; set; }

    public Willingness Willingness { get; set; }

    /// <summary>Ticks since the start.</summary>
    public long Now { get; private set; }

    public long LastLeaderContact { get; private set; }

    public long ElectionDeadline { get; private set; }

    public EffectBuffer<RaftMessage> Messages { get; } = new();

    public EffectBuffer<ReadState> ReadStates { get; } = new();

    public EffectBuffer<SnapshotChunk> SnapshotChunks { get; } = new();

    public bool RoleChanged { get; set; }

    public bool ConfigurationChanged { get; set; }

    public bool SnapshotWanted { get; set; }

    /// <summary>True if this replica, with its current UUID, is a voter in the active configuration.</summary>
    public bool IsVoter => Membership.IsVoter(Self);

    public HardState HardState => new(Term, Vote, Self.ReplicaUuid);

    /// <summary>
    /// True if the current term is persisted. Only then is it impossible for a crash to keep an entry or vote of this
    /// term but lose the term itself (traps 2 and 9).
    /// </summary>
    public bool IsTermDurable => Durable.Term == Term;

    /// <summary>
    /// True once this leader has committed an entry in its term. Only then does its commit index cover all earlier
    /// commits (Raft §8).
    /// </summary>
    public bool HasCommittedOwnTerm => Role == RaftRole.Leader && Log.TermAt(CommitIndex) == Term;

    /// <summary>
    /// Leader stickiness: true while this replica is the leader or had recent leader contact, and so withholds votes
    /// (thesis §4.2.3, §6.4.1).
    /// </summary>
    public bool IsInLeaderLease =>
        Options.CheckQuorum && (Role == RaftRole.Leader || Now - LastLeaderContact < Options.ElectionTimeoutTicks);

    public void AdvanceTick() => Now++;

    /// <summary>
    /// Handles the loss of the leader's broker: ends leader stickiness and schedules a campaign after the jitter.
    /// </summary>
    public void LoseLeader(int jitterTicks)
    {
        LastLeaderContact = long.MinValue / 2;
        ElectionDeadline = Now + jitterTicks + (Willingness == Willingness.Willing ? 0 : Options.ElectionTimeoutTicks);
    }

    public RaftMessage To(Member member, RaftMessageKind kind) =>
        new()
        {
            Kind = kind,
            From = Self.Node,
            To = member.Node,
            FromReplica = Self.ReplicaUuid,
            ToReplica = member.ReplicaUuid,
            Term = Term,
        };

    public RaftMessage Reply(in RaftMessage request, RaftMessageKind kind) =>
        To(new Member(request.From, request.FromReplica), kind);

    public void Send(in RaftMessage message) => Messages.Add(message);

    /// <summary>
    /// Becomes a follower, from any role. This happens on seeing a higher term or a leader of this term, and on losing
    /// an election or the quorum.
    /// </summary>
    public void BecomeFollower(Term term, Member leader)
    {
        Invariant.Check(term >= Term);
        var moved = Role != RaftRole.Follower || term != Term;
        if (term > Term)
        {
            // Raft figure 2: the vote is cleared only when the term changes.
            (Term, Vote, VoteReplica) = (term, NodeId.None, Guid.Empty);
        }

        // Drop queued appends: their ranges may soon hold another leader's entries.
        var led = Role == RaftRole.Leader;
        if (led)
            Messages.RemoveNew(static message => message.Kind == RaftMessageKind.AppendEntries);
        if (moved || leader != Leader)
            ClearLeader(leader);
        Become(RaftRole.Follower);

        // Only a granted vote or leader contact restarts a running election timer. Otherwise a candidate that cannot
        // win would delay a candidate that can.
        if (led)
            RestartElectionTimer(newTimeout: true);
    }

    /// <summary>
    /// Turns a follower or candidate into a pre-candidate after an election timeout. The term and vote do not change.
    /// </summary>
    public void BecomePreCandidate()
    {
        Invariant.Check(Role != RaftRole.Leader);
        ClearLeader(new Member(NodeId.None, Guid.Empty));
        Become(RaftRole.PreCandidate);
        RestartElectionTimer(newTimeout: true);
    }

    /// <summary>Becomes a candidate in the next unused term, and votes for itself.</summary>
    public void BecomeCandidate()
    {
        Invariant.Check(Role != RaftRole.Leader);

        // The step is random, because one backup can be restored twice.
        if (_mayHaveLostTerms)
            Term = new(checked(Term.Value + LostTermsMax + _random.Next(LostTermsMax)));
        _mayHaveLostTerms = false;
        (Term, Vote, VoteReplica) = (Term.Next(), Self.Node, Self.ReplicaUuid);
        ClearLeader(new Member(NodeId.None, Guid.Empty));
        Become(RaftRole.Candidate);
        RestartElectionTimer(newTimeout: true);
    }

    /// <summary>
    /// Turns a candidate into the leader, once a quorum has voted for it and its term and own vote are durable.
    /// </summary>
    public void BecomeLeader()
    {
        // This replica must have campaigned for the term since its last restart (trap 27). Leadership is never restored
        // from disk.
        Invariant.Check(Role == RaftRole.Candidate && IsTermDurable && Durable.Vote == Self.Node);
        ClearLeader(Self);
        Become(RaftRole.Leader);
    }

    /// <summary>
    /// Records a vote. A replica casts at most one vote per term (Raft §5.2), and the vote is bound to the candidate's
    /// replica UUID.
    /// </summary>
    public void GrantVote(Member candidate)
    {
        Invariant.Check(Vote.IsNone || (Vote == candidate.Node && VoteReplica == candidate.ReplicaUuid));
        (Vote, VoteReplica) = (candidate.Node, candidate.ReplicaUuid);
        RestartElectionTimer(newTimeout: false);
    }

    public void Persisted(in HardState durable)
    {
        if (durable.Term >= Durable.Term)
            Durable = durable;
    }

    /// <summary>Records contact from the current leader. Any message counts, not only a successful append.</summary>
    public void RecordLeaderContact(long sequence)
    {
        (LastLeaderContact, _mayHaveLostTerms) = (Now, false);
        if (sequence > LastSequence)
            LastSequence = sequence;
        RestartElectionTimer(newTimeout: false);
    }

    public void Validated(LogIndex index)
    {
        Invariant.Check(index <= Log.LastIndex);
        if (index > ValidatedIndex)
            ValidatedIndex = index;
    }

    public void AdvanceCommit(LogIndex index)
    {
        // The log is frozen during a snapshot install, so no entry may be reported as newly committed.
        if (index <= CommitIndex || Installing is not null)
            return;
        Invariant.Check(index <= Log.LastIndex);
        CommitIndex = index;
        if (ValidatedIndex < index)
            ValidatedIndex = index;
        var settled = Membership.LastCommittedIndex;
        Membership.Committed(index);
        if (Membership.LastCommittedIndex != settled || ElectionFloor?.Term < Term)
            RaiseFloor(new LogPosition(Log.TermAt(index), Membership.LastCommittedIndex));
        ReevaluateSuspect();
    }

    /// <summary>Marks this replica as suspect: it may have lost acknowledged entries.</summary>
    public void MarkSuspect()
    {
        if (IsSuspect)
            return;
        IsSuspect = true;
        SuspectNonce = NewNonce();
    }

    /// <summary>
    /// Marks a suspect replica as refilling if its configuration is obsolete. While catching up, a suspect replays old
    /// configurations, under which it could win an election alone or with replicas that lost as much data. A committed
    /// configuration is obsolete if the current leader is not one of its voters, because a leader steps down when its
    /// removal commits. Witnesses are exempt: they store no configurations and never campaign.
    /// </summary>
    /// <param name="configuration">The configuration that is active on this replica, or about to be.</param>
    /// <param name="index">The configuration's log index.</param>
    /// <param name="commitIndex">The commit index reported by the leader.</param>
    public void CheckObsoleteConfiguration(RaftConfiguration configuration, LogIndex index, LogIndex commitIndex)
    {
        if (IsWitness)
            return;
        if (
            !IsSuspect
            || Role != RaftRole.Follower
            || Leader.Node.IsNone
            || commitIndex < index
            || configuration.IsVoter(Leader)
        )
            return;
        IsRefilling = true;

        // The election floor is older than the membership change that made this leader a voter. Raise the floor to the
        // leader's term, because every log with an entry of that term contains the change.
        if (ElectionFloor is { } floor && LastPosition.Reaches(floor))
            RaiseFloor(new LogPosition(Term, LogIndex.Zero));
    }

    /// <summary>
    /// Returns a random positive number that is unique across this replica's incarnations and in-flight messages.
    /// </summary>
    public long NewNonce() => ((long)_random.Next(int.MaxValue) << 31) + _random.Next(int.MaxValue) + 1;

    public void ClearSuspect() =>
        (IsSuspect, IsRefilling, _missedConfiguration, SuspectNonce) = (false, false, null, 0);

    /// <summary>
    /// True if this replica may vote for a candidate whose log ends at the given position. False if that log lacks a
    /// membership change that this replica may have acknowledged and then lost.
    /// </summary>
    public bool Supports(LogPosition log) =>
        !(IsRefilling || HasMissedConfiguration)
        || (ElectionFloor is { } floor ? log.Reaches(floor) : !(log.Index < _missedConfiguration));

    /// <summary>
    /// Clears a leader's own suspect state once the leader has committed in its term and holds the committed entries
    /// durably. A leader has every committed entry (Raft §5.4.3).
    /// </summary>
    public void ReevaluateSuspect()
    {
        if (IsSuspect && HasCommittedOwnTerm && Log.AckableIndex >= CommitIndex)
            ClearSuspect();
    }

    /// <summary>Replaces the log, and everything derived from it, by a snapshot.</summary>
    public void ResetTo(SnapshotDescriptor snapshot)
    {
        Log.Reset(snapshot);
        Membership.Reset(snapshot.LastIndex, snapshot.Configuration);
        ConfigurationChanged = true;
        CommitIndex = snapshot.LastIndex;
        ValidatedIndex = snapshot.LastIndex;
        Snapshot = snapshot;
        RaiseFloor(new LogPosition(snapshot.LastTerm, snapshot.LastIndex));
    }

    public void RestartElectionTimer(bool newTimeout)
    {
        if (newTimeout)
        {
            var timeout = Options.ElectionTimeoutTicks;
            var priority = Willingness == Willingness.Willing ? Options.Priority : 0;
            var handicap = (RaftOptions.PriorityMax - priority) * timeout / RaftOptions.PriorityMax;
            if (IsSuspect)
                handicap += timeout;
            _electionTimeout = timeout + handicap + _random.Next(timeout);
        }

        ElectionDeadline = Now + _electionTimeout;
    }

    /// <summary>Checks the invariants that hold between calls.</summary>
    public void Validate()
    {
        Log.Validate();
        Invariant.Check(CommitIndex >= Log.Boundary);
        Invariant.Check(CommitIndex <= Log.LastIndex);
        Invariant.Check(ValidatedIndex >= CommitIndex && ValidatedIndex <= Log.LastIndex);
        Invariant.Check(Term >= Log.LastTerm);
        Invariant.Check(Term >= Durable.Term);
        Invariant.Check(Membership.CurrentIndex <= Log.LastIndex);
        Invariant.Check(Role != RaftRole.Candidate || Vote == Self.Node);
        if (Role != RaftRole.Leader)
            return;
        Invariant.Check(IsTermDurable && Durable.Vote == Self.Node);
        Invariant.Check(Leader == Self);
        Invariant.Check(Log.LastTerm == Term);
    }

    private void RaiseFloor(LogPosition position)
    {
        if (ElectionFloor is { } floor && position.Reaches(floor))
            ElectionFloor = position;
    }

    private void ClearLeader(Member leader)
    {
        RoleChanged |= leader != Leader;
        Leader = leader;
        LastSequence = 0;

        // Every later leader has the committed entries (Raft §5.4.3). Uncommitted entries must be checked against the
        // new leader's log.
        ValidatedIndex = CommitIndex;
    }

    private void Become(RaftRole role)
    {
        RoleChanged |= role != Role || HandedOut.Term != Term;
        if (role != RaftRole.Leader)
            ElectedBySuspects = false;
        Role = role;
    }
}

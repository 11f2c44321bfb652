using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The driver of one Raft replica. It executes the effects of its <see cref="RaftNode"/> on the log, state machine and
/// peers, in the order that <see cref="Ready"/> requires. Each responsibility has a helper class that owns its state;
/// this class calls the helpers in order.
/// </summary>
/// <remarks>
/// Everything runs on the <see cref="ReplicaPump"/>, which blocks only for a truncation. Writes, fsyncs and cold
/// reads run on other threads, which post completions.
/// </remarks>
internal sealed partial class RaftReplica : ILogObserver
{
    private readonly ReplicaPump _pump;
    private readonly ReplicationServices _services;
    private readonly IReplicaListener _listener;
    private readonly ReplicatedLog _log;
    private readonly LogEntrySource _entries;
    private readonly TermSource _terms;
    private readonly HardStateWriter _hardState;
    private readonly SnapshotShipping _shipping;
    private readonly SnapshotInstallation _installation;
    private readonly ElectionReporter _elections;
    private readonly TickOperation _tick = new();
    private readonly BorrowedPayloads _borrowed = new();
    private long _nodeGeneration;
    private bool _hasTicked;
    private bool _needsTicks;
    private volatile bool _isLeaderWithPeers;

    internal RaftReplica(
        RaftGroupId id,
        ReplicaSettings settings,
        ReplicationServices services,
        RecoveredReplica recovered,
        IReplicatedState state,
        IReplicaListener listener
    )
    {
        (Id, Settings, Store) = (id, settings, recovered.Log);
        (_services, _listener) = (services, listener);
        MissedCompaction = new MissedCompactionDetector(this, services.Io);
        Health = recovered.IsCorrupt ? ReplicaHealth.Damaged : ReplicaHealth.Healthy;
        Node = new RaftNode(settings.Raft, recovered.Restored, new LogView(Store), services.Random);
        _pump = new ReplicaPump(this, services.DrainRoundsMax, services.Truncations);
        _log = new ReplicatedLog(recovered, state, Node, services.Calendar, settings.StateIntervalBytes);
        _entries = new LogEntrySource(Store, ReportCorruption);
        _terms = new TermSource(Store, _entries);
        _shipping = new SnapshotShipping(this, services, _entries, recovered.Initial);
        _installation = new SnapshotInstallation(this, services, recovered.Incoming, _log);
        _elections = new ElectionReporter(this, services);
        Members = new RaftMembers(this, services.Liveness);
        Handover = new LeadershipHandover(this, services);
        Campaigns = new EarlyCampaigns(this, services.FirstElections);
        Quiescence = new QuiescenceProtocol(this, services);
        Commands = new ReplicatedCommands(this, _log, services);
        Reads = new ConfirmedReads(this, _log);
        _hardState = new HardStateWriter(this, recovered, services.Journal);
        Durability = new AckDurability(this, _hardState, services);
        (Replay, Repair) = (recovered.Replay, new RangeRepair(this, services));
        Corruption = new CorruptionRepair(this, services, recovered);
        Divergence = new DivergedLogGuard(this, services.Logger);
        CompactionTracker = new ReplicaCompactionTracker(this);
        Backlog = new WriteBacklog(this, services);
        Consumers = new FollowerConsumers(this);
        Store.Attach(this);
    }

    internal RaftGroupId Id { get; }

    /// <summary>True for a witness, which holds no records and never leads (ADR 0012).</summary>
    internal bool IsWitness => Store.Group.IsForWitness;

    /// <summary>The display name, such as <c>orders-0</c>.</summary>
    internal string Name => ReplicaFolders.NameOf(Store.Directory);

    internal ReplicaSettings Settings { get; }

    internal PartitionLog Store { get; }

    internal RaftMembers Members { get; }

    internal LeadershipHandover Handover { get; }

    internal FollowerConsumers Consumers { get; }

    /// <summary>Starts elections before the election timeout.</summary>
    internal EarlyCampaigns Campaigns { get; }

    /// <summary>Quiesces and wakes the group.</summary>
    internal QuiescenceProtocol Quiescence { get; }

    /// <summary>Requests to the state machine.</summary>
    internal ReplicatedCommands Commands { get; }

    /// <summary>Linearizable reads.</summary>
    internal ConfirmedReads Reads { get; }

    /// <summary>Switches between durability modes.</summary>
    internal AckDurability Durability { get; }

    /// <summary>Handles log corruption.</summary>
    internal CorruptionRepair Corruption { get; }

    /// <summary>Replaces corrupt ranges with entries from other replicas.</summary>
    internal RangeRepair Repair { get; }

    /// <summary>Tracks the corrupt entries that replay skipped.</summary>
    internal StateReplay Replay { get; }

    /// <summary>Protects the log from the leader of an unclean election.</summary>
    internal DivergedLogGuard Divergence { get; }

    /// <summary>The compaction progress of all replicas.</summary>
    internal ReplicaCompactionTracker CompactionTracker { get; }

    /// <summary>Detects whether this replica missed compaction.</summary>
    internal MissedCompactionDetector MissedCompaction { get; }

    /// <summary>The entries that wait for the disk.</summary>
    internal WriteBacklog Backlog { get; }

    /// <summary>
    /// This replica's index in <c>AwakeReplicas</c>, which maintains it; -1 if the replica gets no ticks.
    /// </summary>
    internal int AwakeSlot { get; set; } = -1;

    /// <summary>True while this replica leads a group that has other members. Thread-safe.</summary>
    internal bool IsLeaderWithPeers => _isLeaderWithPeers;

    /// <summary>
    /// The state that the closing thread saves before closing the log; null if the last saved state is recent enough.
    /// </summary>
    internal LogSnapshot? LastState { get; private set; }

    // The following members are used only on the pump unless noted.
    internal RaftNode Node { get; }

    internal ReplicaHealth Health { get; private set; }

    internal LogIndex CommitIndex => _log.CommitIndex;

    internal Offset HighWatermark => _log.HighWatermark;

    /// <summary>Below this offset the log holds no superseded or aborted record.</summary>
    internal Offset CleanedEnd =>
        MissedCompaction.HasMissedCompaction ? Offset.Zero : Offset.Max(CompactionTracker.End, _log.CleanedByAll);

    internal long NowMs => _services.Calendar.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True while this replica leads. False after a stop, although the core keeps its last role.</summary>
    internal bool IsLeader => Node.IsLeader && Health < ReplicaHealth.Failed;

    /// <summary>The known leader; none once the replica has stopped.</summary>
    internal NodeId LeaderId => Health < ReplicaHealth.Failed ? Node.LeaderId : NodeId.None;

    /// <summary>
    /// True for a running leader that has committed an entry in its term, and so may serve reads (Raft §8).
    /// </summary>
    internal bool CanServe => Node.IsLeader && Node.HasCommittedOwnTerm && Health < ReplicaHealth.Failed;

    /// <summary>True for a running follower whose committed records may be served to consumers (ADR 0033).</summary>
    internal bool CanServeAsFollower =>
        !Node.IsLeader
        && !LeaderId.IsNone
        && !Node.IsSuspect
        && _log is { KnowsHighWatermark: true, IsBeingReplaced: false }
        && !MissedCompaction.HasMissedCompaction;

    /// <summary>The number of messages waiting for the term and vote to become durable.</summary>
    internal int HeldMessages => _hardState.HeldMessages;

    /// <summary>True if no pending work prevents quiescing.</summary>
    internal bool MayQuiesce =>
        Health == ReplicaHealth.Healthy
        && _hardState.MayQuiesce
        && _shipping.MayQuiesce
        && _installation.MayQuiesce
        && Handover.MayQuiesce
        && Commands.MayQuiesce
        && Reads.MayQuiesce
        && Corruption.MayQuiesce
        && _listener.MayQuiesce;

    /// <summary>Posts an operation, which runs on the calling thread if the pump is idle. Thread-safe.</summary>
    internal void Post(ReplicaOperation operation) => _pump.Post(operation);

    /// <summary>Queues a callback to run after the current pump round.</summary>
    internal void Defer(IDeferred response) => _pump.Defer(response);

    internal void CheckOnPump() => _pump.CheckOnPumpThread();

    /// <summary>Starts the replica. Thread-safe.</summary>
    /// <param name="isInitialCandidate">True for the first replica of a new group, which campaigns at once.</param>
    internal void Start(bool isInitialCandidate = false) => Post(new StartOperation(isInitialCandidate));

    /// <summary>Posts a tick, unless one is already queued. Thread-safe.</summary>
    internal void Tick() => _tick.PostTo(this);

    /// <summary>
    /// Posts a peer's message, taking ownership of one reference to each entry's payload and to
    /// <see cref="RaftMessage.Chunk"/>. Thread-safe.
    /// </summary>
    internal void Step(in RaftMessage message, LogEntry[] entries) => Post(new StepOperation(message, entries));

    /// <summary>Reports that messages to a peer were dropped. Thread-safe.</summary>
    internal void PeerUnreachable(NodeId peer) => Post(new PeerUnreachableOperation(peer));

    /// <summary>Reports corruption found by a read. Thread-safe.</summary>
    internal void ReportCorruption(LogCorruption corruption) => Post(new CorruptionFoundOperation(corruption));

    /// <summary>Reports that the disk or the state journal no longer accepts writes. Thread-safe.</summary>
    internal void StorageFailed(StorageFailedException failure) => Post(new FailedOperation(failure));

    /// <summary>Persists the replica's flags, and holds messages until they are durable. Pump only.</summary>
    internal void PersistSuspectFlags() => _hardState.PersistFlags();

    void ILogObserver.Ackable(LogIndex lastIndex, Term term, long generation) =>
        Post(new AckableOperation(lastIndex, term, generation));

    void ILogObserver.WritesStalled(DiskException cause) => Post(new StallOperation(cause));

    void ILogObserver.WritesResumed() => Post(new StallOperation(null));

    void ILogObserver.Failed(StorageFailedException failure) => StorageFailed(failure);

    /// <summary>
    /// Appends an entry as leader and applies it to the state machine immediately, so that the next command in the
    /// round sees it. Always takes ownership of the caller's <paramref name="payload"/> reference. Right after an
    /// accepted proposal, the caller may still stamp the offset and epoch into the payload, because it has not been
    /// written or sent yet.
    /// </summary>
    internal ProposeResult Propose(
        EntryKind kind,
        int recordSpan,
        long appendTimeMs,
        Payload? payload,
        out LogEntry entry
    )
    {
        CheckOnPump();
        RollBefore(kind, payload, appendTimeMs);
        var result = Node.Propose(kind, recordSpan, appendTimeMs, payload, out entry);
        if (result != ProposeResult.Accepted)
        {
            payload?.Release();
            return result;
        }

        if (payload is not null)
            _borrowed.Add(payload);
        _log.Replay(entry);
        return result;
    }

    /// <summary>
    /// Rolls the active segment, unless it is empty, so that it can be compacted. Call it from a
    /// <c>ReplicaOperation</c>, on a leader or a follower.
    /// </summary>
    internal void Roll()
    {
        CheckOnPump();
        ProcessReady();
        if (Health == ReplicaHealth.Healthy && Store.LastIndex >= Store.LastSegmentIndex)
            _log.Roll(freesTheLog: true);
    }

    /// <summary>
    /// Sends a message. Messages that refer to the log are dropped once this replica no longer leads their term,
    /// because the indexes may then hold other entries. Repair messages may be sent from any thread.
    /// </summary>
    internal void Send(in RaftMessage message)
    {
        var readsLog = message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.InstallSnapshot;
        if (readsLog && !(Node.IsLeader && Node.Term == message.Term))
            return;
        if (message.Kind == RaftMessageKind.InstallSnapshot)
            _shipping.SendChunk(message);
        else if (WitnessId.IsWitness(message.ToReplica))
            _services.Transport.Send(Id, message, _terms);
        else if (readsLog && _log.CleanedByAll is { Value: > 0 } end)
            _services.Transport.Send(Id, message with { CleanedEnd = end }, _entries);
        else
            _services.Transport.Send(Id, message, _entries);
    }

    /// <summary>Advances the commit index to <paramref name="index"/> and completes the waiting requests.</summary>
    internal void Commit(LogIndex index)
    {
        _log.Commit(index);
        Campaigns.EndFirstElection();
        _listener.Committed(index);
        Commands.Complete();
        Reads.Complete();
    }

    /// <summary>Stops the replica and fails all waiting requests.</summary>
    internal void Stop(ReplicaHealth health, bool savesState = false)
    {
        CheckOnPump();
        if (Health >= ReplicaHealth.Failed && health != ReplicaHealth.Closed)
            return;
        if (savesState && Health < ReplicaHealth.Failed)
            LastState = _log.TakeDueState(isEnd: true);
        Health = health;
        if (health == ReplicaHealth.Closed)
            Durability.SetLogTicks(false);
        _entries.LeaderTerm = Term.None;
        Commands.Fail(health == ReplicaHealth.Closed ? CommandOutcome.Closed : CommandOutcome.StorageError);
        Reads.Fail();
        Handover.EndIfFinished();
        Campaigns.EndFirstElection();
        _shipping.Drop();
        Repair.Stopped();
        _listener.Stopped();
    }

    /// <summary>
    /// Stops the replica on its pump, so that appends have ended, and then closes the log on the calling thread.
    /// Blocks.
    /// </summary>
    internal LogCheckpoint? Close(bool savesState = true)
    {
        using var stopped = new ManualResetEventSlim();
        Post(new CloseOperation(stopped, savesState));
        stopped.Wait();
        if (LastState is { } state)
            Store.SaveState(state);
        return Store.Close();
    }

    /// <summary>
    /// Runs one pump round: executes the operations and the resulting Raft effects, and notifies the listener.
    /// </summary>
    internal void RunRound(ReplicaOperation? operation)
    {
        Consumers.RoundBegan();

        // If an operation throws, loop again to abandon the remaining operations.
        do RunOrStop(ref operation);
        while (operation is not null);

        _borrowed.Release();
        Backlog.RoundEnded();
        if (Health >= ReplicaHealth.Failed)
            Quiescence.RoundEnded();
        UpdateTickRegistration();
        _listener.RoundEnded();
    }

    /// <param name="next">
    /// The first operation to run. On return, null or the operation after the one that threw.
    /// </param>
    private void RunOrStop(ref ReplicaOperation? next)
    {
        ReplicaOperation? running = null;
        try
        {
            if (Health < ReplicaHealth.Failed)
                Node.Willingness = Handover.Willingness;

            while ((running = next) is not null)
            {
                next = running.Next;
                running.Next = null;
                if (Health >= ReplicaHealth.Failed)
                    running.Abandon(this);
                else
                    running.Execute(this);
            }

            if (Health < ReplicaHealth.Failed)
            {
                ProcessReady();
                if (_hasTicked)
                    AfterTick();
                SaveStateWhenDue();
                _hardState.SaveChangedFlags();
                Quiescence.RoundEnded();
                Repair.RoundEnded();
                Corruption.RoundEnded();
            }
        }
        catch (WitnessOvertakenException e)
        {
            Corruption.StopAndRefill(
                new LogCorruption(CorruptionKind.Diverged, Store.Directory, 0, Store.LastIndex, e.Message)
            );
        }
        catch (LogCorruptException e) when (e.Corruption.Kind == CorruptionKind.Diverged)
        {
            // No part of this log can be reused, so a refill is the only way to follow the leader.
            Corruption.StopAndRefill(e.Corruption);
        }
        catch (LogCorruptException e)
            when (RedundancyCheck.OthersFormMajority(Node.Configuration, new Member(Node.SelfId, Node.ReplicaUuid)))
        {
            // A truncation rebuilds the state from the remaining log, and this state machine cannot skip corrupt
            // entries.
            Corruption.StopAndRefill(e.Corruption);
        }
#pragma warning disable CA1031 // An exception must stop only this replica.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.GroupFailed(_services.Logger, Name, e);
            Stop(ReplicaHealth.Failed);
            running?.OnException(this);
        }
    }

    private void AfterTick()
    {
        _hasTicked = false;
        _listener.Ticked();
        Backlog.Ticked();
        Handover.Ticked();
        Consumers.Ticked();
        _shipping.Ticked();
        Corruption.Ticked();
        ProcessReady();
        Quiescence.TickEnded();
    }

    private void ProcessReady()
    {
        _hardState.PersistRefillingChange();
        while (Node.TryTakeReady(out var ready))
        {
            _entries.LeaderTerm = Node.IsLeader ? Node.Term : Term.None;
            if (ready.HardState is { } hardState)
                _hardState.Persist(hardState);
            if (ready.TruncateFrom is { } from)
                Truncate(from, ready.Entries);
            _log.Append(ready.Entries);
            _nodeGeneration = ready.LogGeneration;
            SendOrHold(ready.Messages);
            if (!ready.SnapshotChunks.IsEmpty)
                _installation.Write(ready.SnapshotChunks);
            if (!ready.ReadStates.IsEmpty)
                Reads.OnReadStates(ready.ReadStates);
            var commitIndex = ready.CommitIndex;
            var install = ready.InstallSnapshot;
            var (roleChanged, snapshotWanted) = (ready.RoleChanged, ready.SnapshotWanted);
            Node.Advance();

            // Handle the role change before the commit. Waiting requests belong to an old term, and the entries
            // committed at their indexes may be another leader's.
            if (roleChanged)
                RoleChanged();
            if (commitIndex > CommitIndex)
                Commit(commitIndex);
            else if (!Reads.MayQuiesce)
                Reads.Complete();
            if (install is not null)
                _installation.Install(install);
            if (snapshotWanted)
                _shipping.Read();
            _shipping.ReportUnavailable();
        }

        Store.WriteAppended();
    }

    /// <summary>
    /// Rolls a full segment before proposing an entry that does not fit. The new segment's snapshot must cover exactly
    /// the preceding entries, so earlier proposals are appended first.
    /// </summary>
    private void RollBefore(EntryKind kind, Payload? payload, long nowMs)
    {
        // Time-based rolling depends on the timestamp of the segment's first batch, so append that batch now.
        if (_borrowed.Bytes > 0 && kind == EntryKind.Data && Store.AwaitsFirstBatch)
            ProcessReady();
        if (!_log.IsFullFor(kind, payload, _borrowed.Bytes, nowMs, out _))
            return;
        ProcessReady();
        if (_log.IsFullFor(kind, payload, 0, nowMs, out var freesTheLog))
            _log.Roll(freesTheLog);
    }

    /// <summary>Sends messages once term and vote are durable.</summary>
    internal void SendOrHold(ReadOnlySpan<RaftMessage> messages)
    {
        foreach (ref readonly var message in messages)
        {
            if (message.Kind == RaftMessageKind.Heartbeat)
                Quiescence.OnHeartbeatSent();
            _hardState.SendOrHold(message);
        }
    }

    private void Truncate(LogIndex from, ReadOnlySpan<LogEntry> replacements)
    {
        Invariant.Check(from > CommitIndex);
        if (from == new LogIndex(1))
            _hardState.ExpectNoLog();
        _log.Truncate(from, replacements, CompactionTracker.End);
    }

    private void RoleChanged()
    {
        _elections.RoleChanged();
        Consumers.Apply();
        if (Node.IsLeader)
        {
            Members.LeadershipBegan();
        }
        else
        {
            Commands.Fail(CommandOutcome.NotLeader);
            _shipping.Drop();
            Handover.LeadershipEnded();
        }

        _listener.RoleChanged();
    }

    /// <summary>
    /// Handles a flush completion. The log and the core count truncations separately, and the completion is valid only
    /// if neither has truncated since.
    /// </summary>
    private void EntriesAckable(LogIndex lastIndex, Term term, long logGeneration)
    {
        if (logGeneration == Store.Generation)
            _hardState.ExpectLog();
        Durability.ClearMemoryFlagWhenSynced();
        if (logGeneration != Store.Generation)
            return;
        if (_log.IsBeingReplaced)
            _installation.Finish();
        else if (!Corruption.Withholds(lastIndex, term, _nodeGeneration))
            Node.EntriesAckable(lastIndex, term, _nodeGeneration);
    }

    /// <summary>Called at the end of a pump round, when every replayed entry is in the log.</summary>
    private void SaveStateWhenDue()
    {
        if (_log.TakeDueState() is not { } state)
            return;
        SaveState(state);
    }

    // A separate method, so that the closure is not allocated in every round.
    private void SaveState(LogSnapshot state) => _services.Io.TryRun(new DelegateIoJob(() => Store.SaveState(state)));

    /// <summary>
    /// Subscribes to ticks or unsubscribes. A quiesced replica needs no ticks. The leader of a single-replica group
    /// needs ticks only for pending work, such as adding members.
    /// </summary>
    private void UpdateTickRegistration()
    {
        _isLeaderWithPeers = Health < ReplicaHealth.Failed && Node.IsLeader && !Node.IsLoneVoter();
        var needs =
            Health < ReplicaHealth.Failed
            && !Node.IsQuiesced
            && !Campaigns.AwaitsAdmission
            && (!Node.IsLeader || _isLeaderWithPeers || _listener.NeedsTicks);
        if (needs == _needsTicks)
            return;
        _needsTicks = needs;
        _services.Awake.Set(this, needs);
    }
}

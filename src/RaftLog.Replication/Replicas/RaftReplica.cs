using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Leadership;
using RaftLog.Replication.Replicas.Quiescence;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Replicas.Snapshots;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The driver of one Raft replica. It assembles the replica's parts, calls them in order, and executes the effects of
/// its <see cref="RaftNode"/> as <see cref="Ready"/> requires. No part knows this class
/// (docs/internals/architecture.md).
/// </summary>
/// <remarks>
/// Everything runs on the <see cref="ReplicaPump"/>, which blocks only for a truncation. Writes, fsyncs and cold
/// reads run on other threads, which post completions.
/// </remarks>
internal sealed partial class RaftReplica : ILogAppender, IRepairActions, ILogObserver
{
    private readonly ReplicationServices _services;
    private readonly IReplicaListener _listener;
    private readonly LogEntrySource _entries;
    private readonly MessageSender _sender;
    private readonly HardStateWriter _hardState;
    private readonly AckDurability _durability;
    private readonly SnapshotShipping _shipping;
    private readonly SnapshotInstallation _installation;
    private readonly MissedCompactionDetector _missedCompaction;
    private readonly ElectionReporter _elections;
    private readonly EarlyCampaigns _campaigns;
    private readonly QuiesceOffer _offer;
    private readonly QuiescenceProtocol _quiescence;
    private readonly RepairSource _repairSource;
    private readonly TickOperation _tick;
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
        (Id, Settings, Store, _services, _listener) = (id, settings, recovered.Log, services, listener);
        var (io, logger, liveness, isAlive) = (
            services.Io,
            services.Logger,
            services.Liveness,
            (Func<NodeId, bool>)services.Liveness.IsAlive
        );

        Pump = new(RunRound, services.Options.DrainRoundsMax, services.Truncations);
        _missedCompaction = new(Store, Pump, io, corruption => Corruption!.Found(corruption));
        Node = new(settings.Raft, recovered.Restored, new LogView(Store), services.Random);
        Log = new(Store, state, recovered.Replay, Node, services.Calendar, settings.StateIntervalBytes)
        {
            Health = recovered.IsCorrupt ? ReplicaHealth.Damaged : ReplicaHealth.Healthy,
            ReportCorruption = corruption => Pump.Post(() => Corruption!.Found(corruption)),
        };
        Store.OnUnopenableSegment = Log.ReportCorruption;
        _entries = new(Store, Log.ReportCorruption);
        _sender = new(id, Log, _entries, services.Transport);
        _hardState = new(Node, recovered, settings.AcksFromMemory, services.Journal, Pump, Send, StorageFailed);
        _durability = new(Store, _hardState, services.MemoryModeLogs);
        Backlog = new(Node, Log, services.Admission, services.Disk, services.Options.InFlightBytesMax, logger);
        Commands = new(Log, Pump, this, Backlog, services.Admission, services.Payloads);
        Reads = new(Node, Log, Pump);
        Members = new(Node, liveness);
        Consumers = new(Node, Store);
        TrimNotices = new(Node, Members, _sender, settings.Raft.ElectionTimeoutTicks);
        Divergence = new(Log, logger);
        Compaction = new(Node, Log, _hardState, _missedCompaction);

        _shipping = new(Node, Log, Pump, services.OutgoingSnapshots, io, recovered.Initial);
        _installation = new(Node, Log, Pump, new(services.Directory, Store.Directory, id), Compaction, io);

        _elections = new(id, settings.AcksFromMemory, services.Observer, logger);
        _campaigns = new(id, Node, Pump, settings, services.FirstElections);
        Handover = new(Node, Log, Members, new(settings, services.Random), services.Leadership, liveness);

        _offer = new(settings);
        _quiescence = new(id, Node, Pump, _offer, liveness, services.Transport, IsIdle, _campaigns.LeaderLost);

        Closed = new(Node, Log, recovered);
        var scheduler = new RepairScheduler(Pump, Closed, services.Time, io);
        Fetcher = new(Node, Store, Closed, Compaction, scheduler, _sender, isAlive);
        Repair = new(Node, Log, Closed, scheduler, Fetcher, this, logger);
        Corruption = new(Node, Log, recovered, Closed, Repair, new(settings, services.Random), isAlive, logger);
        MissingSegments = new(Node, Log, Corruption, scheduler, _sender, logger);
        _repairSource = new(Node, Log, Compaction, _sender, services.Directory, services.Payloads);

        _tick = new(this);
        Store.Attach(this);
    }

    internal RaftGroupId Id { get; }

    internal ReplicaSettings Settings { get; }

    internal ReplicaPump Pump { get; }

    internal RaftNode Node { get; }

    internal PartitionLog Store { get; }

    internal ReplicatedLog Log { get; }

    internal WriteBacklog Backlog { get; }

    internal ReplicatedCommands Commands { get; }

    internal ConfirmedReads Reads { get; }

    internal RaftMembers Members { get; }

    internal FollowerConsumers Consumers { get; }

    internal TrimNotices TrimNotices { get; }

    internal DivergedLogGuard Divergence { get; }

    internal ReplicaCompactionTracker Compaction { get; }

    internal LeadershipHandover Handover { get; }

    internal ClosedLog Closed { get; }

    internal EntryFetcher Fetcher { get; }

    internal RangeRepair Repair { get; }

    internal CorruptionRepair Corruption { get; }

    internal MissingSegments MissingSegments { get; }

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

    /// <summary>True for a running follower whose committed records may be served to consumers (ADR 0033).</summary>
    internal bool CanServeAsFollower =>
        !Node.IsLeader
        && !Log.LeaderId.IsNone
        && !Node.IsSuspect
        && !_services.Space.IsFull(Node.SelfId)
        && Log is { KnowsHighWatermark: true, IsBeingReplaced: false }
        && !MissingSegments.StartsLate
        && !Compaction.HasMissedCompaction;

    /// <summary>
    /// The offset below which this replica serves no consumer, because it lacks records or holds deleted ones, and
    /// another replica may not. Such a replica can still lead, to bring the other replica up to date.
    /// </summary>
    internal Offset WithheldEnd =>
        Offset.Max(
            MissingSegments.MayExistElsewhere ? Store.FirstOffset : Offset.Zero,
            Corruption.IsOnlyCopy ? Offset.Zero : _missedCompaction.StaleEnd
        );

    /// <summary>The number of messages waiting for the term and vote to become durable.</summary>
    internal int HeldMessages => _hardState.HeldMessages;

    private bool IsCorrupt => Corruption.Detected is not null;

    public ProposeResult Propose(
        EntryKind kind,
        long recordSpan,
        long appendTimeMs,
        Payload? payload,
        out LogEntry entry
    )
    {
        Pump.CheckOnPumpThread();
        RollBefore(kind, payload, appendTimeMs);
        var result = Node.Propose(kind, recordSpan, appendTimeMs, payload, out entry);
        if (result != ProposeResult.Accepted)
        {
            payload?.Release();
            return result;
        }

        if (payload is not null)
            _borrowed.Add(payload);
        Log.Replay(entry);
        return result;
    }

    public void Roll()
    {
        Pump.CheckOnPumpThread();
        ProcessReady();
        if (Log.Health == ReplicaHealth.Healthy && Store.LastIndex >= Store.LastSegmentIndex)
            Log.Roll(freesTheLog: true);
    }

    void IRepairActions.RequireRefill(LogCorruption corruption) => Corruption.RequireRefill(corruption);

    void IRepairActions.Reopen(Func<bool> commit, Action<bool>? completed)
    {
        Stop(ReplicaHealth.Failed);
        Pump.Defer(() =>
        {
            if (!_services.Io.TryRun(new DelegateIoJob(CommitAndReopen)))
                Reopen(isCommitted: false);
        });

        void CommitAndReopen()
        {
            var isCommitted = false;
            try
            {
                isCommitted = commit();
            }
            finally
            {
                // Otherwise an unexpected exception would leave the replica stopped until the broker restarts.
                Reopen(isCommitted);
            }
        }

        // After a failure, reopening is delayed, because the next attempt would stop the replica again.
        void Reopen(bool isCommitted)
        {
            if (isCommitted)
                _services.Reopener.ReopenNow(this);
            else
                _services.Reopener.ReopenLater(this);
            completed?.Invoke(isCommitted);
        }
    }

    /// <summary>True if no pending work prevents quiescing.</summary>
    private bool IsIdle() =>
        Log.Health == ReplicaHealth.Healthy
        && _hardState.MayQuiesce
        && _shipping.MayQuiesce
        && _installation.MayQuiesce
        && Handover.MayQuiesce(IsCorrupt)
        && Commands.MayQuiesce
        && Reads.MayQuiesce
        && Corruption.MayQuiesce
        && _listener.MayQuiesce;

    /// <summary>
    /// Sends a message of the core. Messages that refer to the log are dropped once this replica no longer leads their
    /// term, because the indexes may then hold other entries.
    /// </summary>
    private void Send(in RaftMessage message)
    {
        var readsLog = message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.InstallSnapshot;
        if (readsLog && !(Node.IsLeader && Node.Term == message.Term))
            return;
        if (message.Kind != RaftMessageKind.InstallSnapshot)
        {
            _sender.Send(message);
        }
        else if (_shipping.TryGetChunk(message, out var bytes))
        {
            var chunk = _services.Payloads.Copy(bytes);
            _sender.Send(message with { Chunk = chunk });
            chunk.Release();
            if (message.SnapshotDone)
                _services.Observer?.SnapshotSent();
        }
    }

    /// <summary>Advances the commit index and completes the waiting requests.</summary>
    private void Commit(LogIndex index)
    {
        Log.Commit(index);
        _campaigns.EndFirstElection();
        _listener.Committed(index);
        Commands.Complete();
        Reads.Complete();
    }

    /// <summary>Stops the replica and fails all waiting requests.</summary>
    private void Stop(ReplicaHealth health, bool savesState = false)
    {
        Pump.CheckOnPumpThread();
        if (Log.IsStopped && health != ReplicaHealth.Closed)
            return;
        if (savesState && !Log.IsStopped)
            LastState = Log.TakeDueState(isEnd: true);
        Log.Health = health;
        if (health == ReplicaHealth.Closed)
            _services.MemoryModeLogs.Set(Store, needsTicks: false);
        _entries.LeaderTerm = Term.None;
        Commands.Fail(Commands.StoppedOutcome);
        Reads.Fail();
        Handover.EndIfFinished();
        _campaigns.EndFirstElection();
        _shipping.Drop();
        Repair.Stopped();
        _listener.Stopped();
    }

    private void StopAndRefill(LogCorruption corruption)
    {
        Store.MarkCorrupt(corruption);
        Stop(ReplicaHealth.Damaged);
        RequestRefill(corruption);
    }

    private void RequestRefill(LogCorruption corruption) =>
        Pump.Defer(() => _services.Reopener.Refill(this, corruption));

    private void RequestReopen() => Pump.Defer(() => _services.Reopener.ReopenLater(this));

    /// <summary>
    /// Runs one pump round: executes the operations and the resulting Raft effects, and notifies the listener.
    /// </summary>
    private void RunRound(ReplicaOperation? operation)
    {
        Consumers.RoundBegan();

        // If an operation throws, loop again to abandon the remaining operations.
        do RunOrStop(ref operation);
        while (operation is not null);

        _borrowed.Release();
        Backlog.RoundEnded();
        if (Log.IsStopped)
            _quiescence.RoundEnded(Log.Health);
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
            Node.SpaceLevels = _services.Space.Levels;
            if (!Log.IsStopped)
                Node.Willingness = Handover.WillingnessToLead(IsCorrupt);

            while ((running = next) is not null)
            {
                next = running.Next;
                running.Next = null;
                if (Log.IsStopped)
                    running.Abandon();
                else
                    running.Execute();
            }

            if (!Log.IsStopped)
            {
                ProcessReady();
                if (_hasTicked)
                    AfterTick();
                if (Log.TakeDueState() is { } state)
                    SaveState(state);
                _hardState.SaveChangedFlags();
                Repair.RoundEnded();
                if (Corruption.RoundEnded() is { } corruption)
                    StopAndRefill(corruption);
                _quiescence.RoundEnded(Log.Health);
            }

            if (!Log.IsStopped)
                _listener.CheckInvariants();
        }
        catch (WitnessOvertakenException e)
        {
            StopAndRefill(new LogCorruption(CorruptionKind.Diverged, Store.Directory, 0, Store.LastIndex, e.Message));
        }
        catch (LogCorruptException e) when (e.Corruption.Kind == CorruptionKind.Diverged)
        {
            // No part of this log can be reused, so a refill is the only way to follow the leader.
            StopAndRefill(e.Corruption);
        }
        catch (LogCorruptException e) when (RedundancyCheck.OthersFormMajority(Node.Configuration, Node.Self()))
        {
            // A truncation rebuilds the state from the remaining log, and this state machine cannot skip corrupt
            // entries.
            StopAndRefill(e.Corruption);
        }
#pragma warning disable CA1031 // An exception must stop only this replica.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Replication.Log.GroupFailed(_services.Logger, Log.Name, e);
            Stop(ReplicaHealth.Failed);
            running?.OnException();
        }
    }

    private void AfterTick()
    {
        _hasTicked = false;
        _listener.Ticked();
        Backlog.Ticked();
        Handover.Ticked(IsCorrupt);
        Consumers.Ticked();
        _shipping.Ticked(Settings.Raft.ElectionTimeoutTicks);
        Corruption.Ticked();
        ProcessReady();
        _quiescence.TickEnded(_services.Awake.IsCrowded);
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
            foreach (ref readonly var entry in ready.Entries)
                _entries.NoteSize(entry);
            Log.Append(ready.Entries);
            _nodeGeneration = ready.LogGeneration;
            foreach (ref readonly var message in ready.Messages)
            {
                if (message.Kind == RaftMessageKind.Heartbeat)
                    _offer.HeartbeatSent();
                _hardState.SendOrHold(message);
            }

            foreach (var chunk in ready.SnapshotChunks)
                _installation.Write(chunk);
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
            if (commitIndex > Log.CommitIndex)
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
        if (!Log.IsFullFor(kind, payload, _borrowed.Bytes, nowMs, out _))
            return;
        ProcessReady();
        if (Log.IsFullFor(kind, payload, 0, nowMs, out var freesTheLog))
            Log.Roll(freesTheLog);
    }

    private void Truncate(LogIndex from, ReadOnlySpan<LogEntry> replacements)
    {
        Invariant.Check(from > Log.CommitIndex);
        if (from == new LogIndex(1))
            _hardState.ExpectNoLog();
        var end = Store.EndOffset;
        Log.Truncate(from, replacements, Compaction.End);
        if (Store.EndOffset < end)
            Replication.Log.RecordsTruncated(_services.Logger, Store.EndOffset, end - 1, Log.Name, Node.Term);
    }

    private void RoleChanged()
    {
        _elections.RoleChanged(Node, Log);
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
        _durability.ClearMemoryFlagWhenSynced();
        if (logGeneration != Store.Generation)
            return;
        if (!Log.IsBeingReplaced)
        {
            Corruption.EntriesAckable(lastIndex, term, _nodeGeneration);
            return;
        }

        _services.Observer?.SnapshotReceived();
        Commit(_installation.Finish());
    }

    // A separate method, so that the closure is not allocated in every round.
    private void SaveState(LogSnapshot state) => _services.Io.TryRun(new DelegateIoJob(() => Store.SaveState(state)));

    /// <summary>
    /// Subscribes to ticks or unsubscribes. A quiesced replica needs no ticks. The leader of a single-replica group
    /// needs ticks only for pending work, such as adding members.
    /// </summary>
    private void UpdateTickRegistration()
    {
        _isLeaderWithPeers = !Log.IsStopped && Node.IsLeader && !Node.IsLoneVoter();
        var needs =
            !Log.IsStopped
            && !Node.IsQuiesced
            && !_campaigns.AwaitsAdmission
            && (!Node.IsLeader || _isLeaderWithPeers || _listener.NeedsTicks);
        if (needs == _needsTicks)
            return;
        _needsTicks = needs;
        _services.Awake.Set(this, needs);
    }
}

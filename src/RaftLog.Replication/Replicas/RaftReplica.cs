using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Repair;
using RaftLog.Replication.Time;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// One replica of one Raft group at work: carries out what its <see cref="RaftNode"/> decides, in the order <see cref="Ready"/> asks for, against its
/// log, its state machine and its peers. Each duty has a type of its own that keeps its state; this one calls them in their order.
/// </summary>
/// <remarks>
/// Everything runs on the <see cref="ReplicaPump"/>, which never blocks: writing, syncing and cold reading happen on their own threads, which post
/// completions.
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
    private volatile bool _isLedWithOthers;

    internal RaftReplica(
        RaftGroupId id,
        ReplicaSettings settings,
        ReplicationServices services,
        RecoveredReplica recovered,
        IReplicatedState state,
        IReplicaListener listener)
    {
        (Id, Settings, Store) = (id, settings, recovered.Log);
        (_services, _listener) = (services, listener);
        Origin = new CopyOrigin(this, services.Io);
        Health = recovered.IsDamaged ? PartitionHealth.Damaged : PartitionHealth.Healthy;
        Node = new RaftNode(settings.Raft, recovered.Restored, new LogView(Store), services.Random);
        _pump = new ReplicaPump(this, services.DeferredLists, services.DrainRoundsMax);
        _log = new ReplicatedLog(recovered, state, Node, services.Calendar, settings.StateIntervalBytes);
        _entries = new LogEntrySource(Store, DamageFound);
        _terms = new TermSource(Store, _entries);
        _shipping = new SnapshotShipping(this, services, _entries, recovered.Initial);
        _installation = new SnapshotInstallation(this, services, recovered.Incoming, _log);
        _elections = new ElectionReporter(this, services);
        Members = new RaftMembers(this, services.Watch);
        Handover = new LeadershipHandover(this, services);
        Campaigns = new EarlyCampaigns(this);
        Sleep = new SleepProtocol(this, services);
        Decisions = new ReplicatedCommands(this, _log);
        Reads = new ConfirmedReads(this, _log);
        _hardState = new HardStateWriter(this, recovered, services.Journal);
        Durability = new AckDurability(this, _hardState);
        (Replay, Repair) = (recovered.Replay, new RangeRepair(this, services));
        Care = new DamageCare(this, services, recovered);
        OtherHistory = new OtherHistory(this, services.Logger);
        Cleaned = new CleanedCopies(this);
        Backlog = new WriteBacklog(this, services);
        Store.Attach(this);
    }

    /// <summary>Which group this is.</summary>
    internal RaftGroupId Id { get; }

    /// <summary>True for a witness, which holds no records and never leads (ADR 0012).</summary>
    internal bool IsWitness => Store.Group.IsForWitness;

    /// <summary>What people call it: <c>orders-0</c>.</summary>
    internal string Name => ReplicaFolders.NameOf(Store.Directory);

    internal ReplicaSettings Settings { get; }

    internal PartitionLog Store { get; }

    /// <summary>Who belongs to the group.</summary>
    internal RaftMembers Members { get; }

    /// <summary>Who should lead.</summary>
    internal LeadershipHandover Handover { get; }

    /// <summary>When this replica campaigns before its timer runs out.</summary>
    internal EarlyCampaigns Campaigns { get; }

    /// <summary>Falling asleep and waking.</summary>
    internal SleepProtocol Sleep { get; }

    /// <summary>Requests to the state machine.</summary>
    internal ReplicatedCommands Decisions { get; }

    /// <summary>Reads that a quorum confirms.</summary>
    internal ConfirmedReads Reads { get; }

    /// <summary>What an acknowledgement stands for.</summary>
    internal AckDurability Durability { get; }

    /// <summary>Places where its log does not read back.</summary>
    internal DamageCare Care { get; }

    /// <summary>Replaces corrupt ranges by entries from other replicas.</summary>
    internal RangeRepair Repair { get; }

    /// <summary>Knows which corrupt entries the state lacks.</summary>
    internal StateReplay Replay { get; }

    /// <summary>From whom it takes nothing.</summary>
    internal OtherHistory OtherHistory { get; }

    /// <summary>How far its log and those of the others are compacted.</summary>
    internal CleanedCopies Cleaned { get; }

    /// <summary>Whether the others were compacted without it.</summary>
    internal CopyOrigin Origin { get; }

    /// <summary>The entries that wait for the disk.</summary>
    internal WriteBacklog Backlog { get; }

    /// <summary>Its place among the groups that get ticks, -1 when it gets none; theirs to write.</summary>
    internal int AwakeSlot { get; set; } = -1;

    /// <summary>True while this replica leads others that could; any thread.</summary>
    internal bool IsLedWithOthers => _isLedWithOthers;

    /// <summary>The state to save before the log is closed; null when the last one will do. For whoever closes it.</summary>
    internal LogSnapshot? LastState { get; private set; }

    // What follows is for the pump only.
    internal RaftNode Node { get; }

    internal PartitionHealth Health { get; private set; }

    internal LogIndex CommitIndex => _log.CommitIndex;

    internal Offset HighWatermark => _log.HighWatermark;

    /// <summary>Below this offset the log holds no superseded or aborted record.</summary>
    internal Offset CleanedEnd => Origin.IsLeftBehind ? Offset.Zero : Offset.Max(Cleaned.End, _log.CleanedByAll);

    internal long NowMs => _services.Calendar.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True while this replica leads. After a stop the core keeps its role, which no longer means anything.</summary>
    internal bool IsLeader => Node.IsLeader && Health < PartitionHealth.Failed;

    /// <summary>Who leads, as far as this replica knows; nobody once it has stopped.</summary>
    internal NodeId LeaderId => Health < PartitionHealth.Failed ? Node.LeaderId : NodeId.None;

    /// <summary>A leader may answer reads once it has committed an entry of its own term (Raft §8), or when there is nothing to commit.</summary>
    internal bool CanServe => Node.IsLeader && Node.HasCommittedOwnTerm && Health < PartitionHealth.Failed;

    /// <summary>How many messages wait until term and vote are durable.</summary>
    internal int HeldMessages => _hardState.HeldMessages;

    /// <summary>True when nothing here waits for anything.</summary>
    internal bool MayRest => Health == PartitionHealth.Healthy
        && _hardState.MayRest && _shipping.MayRest && _installation.MayRest && Handover.MayRest && Decisions.MayRest && Reads.MayRest
        && Care.MayRest && _listener.MayRest;

    /// <summary>Posts an operation, which runs on this thread when the group is free; any thread.</summary>
    internal void Post(ReplicaOperation operation) => _pump.Post(operation);

    /// <summary>Queues an answer for after the round.</summary>
    internal void Defer(IDeferred answer) => _pump.Defer(answer);

    internal void CheckOnPump() => _pump.CheckIsHere();

    /// <summary>Starts the group; any thread.</summary>
    /// <param name="isFirstOfNew">True for the first replica of a new group, which campaigns at once.</param>
    internal void Start(bool isFirstOfNew = false) => Post(new StartOperation(isFirstOfNew));

    /// <summary>One tick of abstract time; at most one waits. Any thread.</summary>
    internal void Tick() => _tick.PostTo(this);

    /// <summary>
    /// A message from a peer; any thread. Takes over one reference on each entry's payload, and on <see cref="RaftMessage.Chunk"/>.
    /// </summary>
    internal void Step(in RaftMessage message, LogEntry[] entries) => Post(new StepOperation(message, entries));

    /// <summary>Messages to this peer were dropped; any thread.</summary>
    internal void PeerUnreachable(NodeId peer) => Post(new PeerUnreachableOperation(peer));

    /// <summary>A read found bytes that are not as they were written; any thread.</summary>
    internal void DamageFound(LogDamage damage) => Post(new DamagedOperation(damage));

    /// <summary>The disk, or the node's journal, takes nothing more; any thread.</summary>
    internal void StorageFailed(StorageFailedException failure) => Post(new FailedOperation(failure));

    /// <summary>What the next start has to know of this replica has changed: nothing leaves before that is on record. Pump only.</summary>
    internal void SaveDoubt() => _hardState.PersistFlags();

    void ILogObserver.Ackable(LogIndex lastIndex, Term term, long generation) => Post(new AckableOperation(lastIndex, term, generation));

    void ILogObserver.DiskFull(bool isFull) => Post(new StallOperation(isFull ? new DiskException(DiskFailure.Full, Store.Directory, "disk full") : null));

    void ILogObserver.WritesStalled(DiskException cause) => Post(new StallOperation(cause));

    void ILogObserver.Failed(StorageFailedException failure) => StorageFailed(failure);

    /// <summary>
    /// Appends one entry as the leader and replays it into the state machine at once, so that the next decision of the same round sees
    /// it. Takes over the caller's reference on <paramref name="payload"/> whatever the outcome. Whoever proposed an entry that was accepted may
    /// still write its coordinates into the payload, right after this call: nothing has left yet.
    /// </summary>
    internal ProposeResult Propose(EntryKind kind, int recordSpan, long appendTimeMs, Payload? payload, out LogEntry entry)
    {
        CheckOnPump();
        RollBefore(kind, payload, appendTimeMs);
        var result = Node.Propose(kind, recordSpan, appendTimeMs, payload, out entry);
        if (result != ProposeResult.Accepted)
        {
            payload?.Release();
            return result;
        }

        if (payload is not null) _borrowed.Add(payload);
        _log.Replay(entry);
        return result;
    }

    /// <summary>Closes the segment that is written to, unless it is empty, so that it can be compacted. From an operation, in any role.</summary>
    internal void Roll()
    {
        CheckOnPump();
        CarryOutReady();
        if (Health == PartitionHealth.Healthy && Store.LastIndex >= Store.LastSegmentIndex) _log.Roll(freesTheLog: true);
    }

    /// <summary>
    /// What a leader sends from its log leaves only while it leads that term: afterwards the same indexes may hold other entries.
    /// Repair messages may be sent from any thread.
    /// </summary>
    internal void Send(in RaftMessage message)
    {
        var namesLog = message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.InstallSnapshot;
        if (namesLog && !(Node.IsLeader && Node.Term == message.Term)) return;
        if (message.Kind == RaftMessageKind.InstallSnapshot) _shipping.SendChunk(message);
        else if (WitnessId.IsWitness(message.ToReplica)) _services.Transport.Send(Id, message, _terms);
        else if (namesLog && _log.CleanedByAll is { Value: > 0 } end) _services.Transport.Send(Id, message with { CleanedEnd = end }, _entries);
        else _services.Transport.Send(Id, message, _entries);
    }

    /// <summary>Everything up to <paramref name="index"/> (inclusive) is committed: whoever waited for it is told.</summary>
    internal void Commit(LogIndex index)
    {
        _log.Commit(index);
        _listener.Committed(index);
        Decisions.Complete();
        Reads.Complete();
    }

    /// <summary>Ends the group: nothing is answered from it any more, and everyone who waits is told.</summary>
    internal void Stop(PartitionHealth health, bool keepsState = false)
    {
        CheckOnPump();
        if (Health >= PartitionHealth.Failed && health != PartitionHealth.Closed) return;
        if (keepsState && Health < PartitionHealth.Failed) LastState = _log.TakeDueState(isEnd: true);
        Health = health;
        _entries.LedTerm = Term.None;
        Decisions.Fail(health == PartitionHealth.Closed ? CommandOutcome.Closed : CommandOutcome.StorageError);
        Reads.Fail();
        Handover.EndWhenOver();
        _shipping.Drop();
        Repair.Stopped();
        _listener.Stopped();
    }

    /// <summary>Ends the group on its pump, then its log on this thread: once the pump is over, nothing is appended any more. Blocks.</summary>
    internal LogCheckpoint? Close(bool keepsState = true)
    {
        using var isOver = new ManualResetEventSlim();
        Post(new CloseOperation(isOver, keepsState));
        isOver.Wait();
        if (LastState is { } state) Store.SaveState(state);
        return Store.Close();
    }

    /// <summary>Runs operations, carries out what the core decided on them, and lets everyone concerned know; called by the pump.</summary>
    internal void RunRound(ReplicaOperation? operation)
    {
        // Again after an operation has thrown, for those behind it: they are abandoned.
        do RunOrStop(ref operation);
        while (operation is not null);

        _borrowed.Release();
        Backlog.RoundEnded();
        if (Health >= PartitionHealth.Failed) Sleep.RoundEnded();
        FollowNeedForTicks();
        _listener.RoundEnded();
    }

    /// <param name="next">The first operation to run; null when all have been, otherwise the one after that which threw.</param>
    private void RunOrStop(ref ReplicaOperation? next)
    {
        ReplicaOperation? running = null;
        try
        {
            if (Health < PartitionHealth.Failed) Node.Willingness = Handover.Willingness;
            while ((running = next) is not null)
            {
                next = running.Next;
                running.Next = null;
                if (Health >= PartitionHealth.Failed) running.Abandon(this);
                else running.Execute(this);
            }

            if (Health < PartitionHealth.Failed)
            {
                CarryOutReady();
                if (_hasTicked) AfterTick();
                SaveStateWhenDue();
                _hardState.SaveChangedFlags();
                Sleep.RoundEnded();
                Repair.RoundEnded();
                Care.RoundEnded();
            }
        }
        catch (WitnessOvertakenException e)
        {
            Care.BeginAnew(new LogDamage(DamageKind.Overtaken, Store.Directory, 0, Store.LastIndex, e.Message));
        }
        catch (LogCorruptException e) when (OtherCopies.AreMajority(Node.Configuration, new Member(Node.SelfId, Node.ReplicaUuid)))
        {
            // A truncation takes the state back by what is left in the log, and this state cannot do without any of it.
            Care.BeginAnew(e.Damage);
        }
#pragma warning disable CA1031 // The group's one seam: whatever breaks here breaks this group and nothing else.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.GroupFailed(_services.Logger, Name, e);
            Stop(PartitionHealth.Failed);
            running?.Threw(this);
        }
    }

    private void AfterTick()
    {
        _hasTicked = false;
        _listener.Ticked();
        Handover.Ticked();
        _shipping.Ticked();
        Care.Ticked();
        CarryOutReady();
        Sleep.TickEnded();
    }

    private void CarryOutReady()
    {
        _hardState.PersistChangedTrust();
        while (Node.TryTakeReady(out var ready))
        {
            _entries.LedTerm = Node.IsLeader ? Node.Term : Term.None;
            if (ready.HardState is { } hardState) _hardState.Persist(hardState);
            if (ready.TruncateFrom is { } from) Truncate(from, ready.Entries);
            _log.Append(ready.Entries);
            _nodeGeneration = ready.LogGeneration;
            SendOrHold(ready.Messages);
            if (!ready.SnapshotChunks.IsEmpty) _installation.Write(ready.SnapshotChunks);
            if (!ready.ReadStates.IsEmpty) Reads.Answered(ready.ReadStates);
            var commitIndex = ready.CommitIndex;
            var install = ready.InstallSnapshot;
            var (roleChanged, snapshotWanted) = (ready.RoleChanged, ready.SnapshotWanted);
            Node.Advance();

            // Before the commit: what waits here was appended as the leader of a term that is over, and the committed entries of the same
            // indexes may be another leader's.
            if (roleChanged) RoleChanged();
            if (commitIndex > CommitIndex) Commit(commitIndex);
            else if (!Reads.MayRest) Reads.Complete();
            if (install is not null) _installation.Install(install);
            if (snapshotWanted) _shipping.Read();
            _shipping.ReportUnavailable();
        }

        Store.WriteAppended(mayWriteHere: !TickThread.IsCurrent);
    }

    /// <summary>
    /// A segment's snapshot is the state as of its predecessor's last entry, so a full segment is rolled before the entry that does not fit
    /// is proposed, with everything proposed before it in the log.
    /// </summary>
    private void RollBefore(EntryKind kind, Payload? payload, long nowMs)
    {
        // Whether the two may share a segment depends on the time of the batch that begins it.
        if (_borrowed.Bytes > 0 && kind == EntryKind.Data && Store.AwaitsFirstBatch) CarryOutReady();
        if (!_log.IsFullFor(kind, payload, _borrowed.Bytes, nowMs, out _)) return;
        CarryOutReady();
        if (_log.IsFullFor(kind, payload, 0, nowMs, out var freesTheLog)) _log.Roll(freesTheLog);
    }

    /// <summary>Sends messages once term and vote are durable.</summary>
    internal void SendOrHold(ReadOnlySpan<RaftMessage> messages)
    {
        foreach (ref readonly var message in messages)
        {
            if (message.Kind == RaftMessageKind.Heartbeat) Sleep.HeartbeatLeaves();
            _hardState.SendOrHold(message);
        }
    }

    private void Truncate(LogIndex from, ReadOnlySpan<LogEntry> replacements)
    {
        Invariant.Check(from > CommitIndex);
        if (from == new LogIndex(1)) _hardState.ExpectNoLog();
        _log.Truncate(from, replacements, Cleaned.End);
    }

    private void RoleChanged()
    {
        _elections.RoleChanged();
        if (Node.IsLeader)
        {
            Members.LeadershipBegan();
        }
        else
        {
            Decisions.Fail(CommandOutcome.NotLeader);
            _shipping.Drop();
            Handover.LeadershipEnded();
        }

        _listener.RoleChanged();
    }

    /// <summary>
    /// The log counts its own truncations, the core those it decided: a report counts only when it is of the log as it stands, and the core
    /// has decided nothing since.
    /// </summary>
    private void EntriesAckable(LogIndex lastIndex, Term term, long logGeneration)
    {
        if (logGeneration == Store.Generation) _hardState.ExpectLog();
        Durability.ForgetMemoryWhenSynced();
        if (logGeneration != Store.Generation) return;
        if (_log.IsBeingReplaced) _installation.Finish();
        else if (!Care.Withholds(lastIndex, term, _nodeGeneration)) Node.EntriesAckable(lastIndex, term, _nodeGeneration);
    }

    /// <summary>At the end of a round, with everything that was replayed in the log.</summary>
    private void SaveStateWhenDue()
    {
        if (_log.TakeDueState() is not { } state) return;
        SaveState(state);
    }

    // A method of its own, because the closure would otherwise be allocated in each round.
    private void SaveState(LogSnapshot state) => _services.Io.TryRun(new DelegateIoJob(() => Store.SaveState(state)));

    /// <summary>Asleep, or leading alone, a replica needs no ticks. A lone leader that gets new members does.</summary>
    private void FollowNeedForTicks()
    {
        _isLedWithOthers = Health < PartitionHealth.Failed && Node.IsLeader && !Node.IsLoneVoter();
        var needs = Health < PartitionHealth.Failed && !Node.IsAsleep && (!Node.IsLeader || _isLedWithOthers || _listener.NeedsTicks);
        if (needs == _needsTicks) return;
        _needsTicks = needs;
        _services.Awake.Set(this, needs);
    }
}

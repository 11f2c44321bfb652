using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Leadership;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <content>The events and requests from other threads. Each is posted to the pump.</content>
internal sealed partial class RaftReplica
{
    /// <param name="isInitialCandidate">True for the first replica of a new group, which campaigns at once.</param>
    internal void Start(bool isInitialCandidate = false) =>
        Pump.Post(
            () =>
            {
                _hardState.Started();
                _services.MemoryModeLogs.Set(Store, Store.Options.SyncMode == SyncMode.Memory);
                Corruption.Started();
                _missedCompaction.Report();
                _campaigns.Started(isInitialCandidate);
            },
            abandon: () =>
            {
                if (Closed.IsClosedForRepair)
                    Repair.Add(Store.Corruption!);
                if (Closed.MayRecover)
                    RequestReopen();
            }
        );

    /// <summary>Stops the replica, so that appends end. All later operations are abandoned.</summary>
    /// <param name="stopped">Set once the replica has stopped.</param>
    /// <param name="savesState">True if the log is kept, so the state should be saved for the next startup.</param>
    internal void BeginClose(ManualResetEventSlim stopped, bool savesState)
    {
        Pump.Post(Close, Close);

        void Close()
        {
            // Defer first, so that the event is set even if Stop throws.
            Pump.Defer(stopped.Set);
            Stop(ReplicaHealth.Closed, savesState);
        }
    }

    /// <summary>Stops the replica, and then closes the log on the calling thread. Blocks.</summary>
    internal LogCheckpoint? Close(bool savesState = true)
    {
        using var stopped = new ManualResetEventSlim();
        BeginClose(stopped, savesState);
        stopped.Wait();
        if (LastState is { } state)
            Store.SaveState(state);
        return Store.Close();
    }

    /// <summary>Posts a tick, unless one is already queued.</summary>
    internal void Tick() => _tick.Post();

    /// <summary>
    /// Posts a peer's message, taking ownership of one reference to each entry's payload and to
    /// <see cref="RaftMessage.Chunk"/>.
    /// </summary>
    internal void Step(in RaftMessage message, LogEntry[] entries) =>
        Pump.Post(new StepOperation(this, message, entries));

    internal void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, QuiescePoint point) =>
        Pump.Post(() => _quiescence.Received(from, incarnation, step, point));

    /// <summary>Reports that messages to a peer were dropped.</summary>
    internal void PeerUnreachable(NodeId peer) => Pump.Post(() => Node.PeerUnreachable(peer));

    /// <inheritdoc cref="RaftMembers.BrokerLost"/>
    internal void FollowerLost(NodeId broker) => Pump.Post(() => Members.BrokerLost(broker));

    /// <inheritdoc cref="EarlyCampaigns.BrokerLost"/>
    internal void LeaderLost(NodeId broker) => Pump.Post(() => _campaigns.BrokerLost(broker));

    internal void ReconsiderLeading() => Pump.Post(Handover.Reconsider);

    internal void PreferLeader(NodeId node) => Pump.Post(() => Handover.Prefer(node), () => Handover.Prefer(node));

    /// <inheritdoc cref="AckDurability.Configure"/>
    internal void Configure(LogOptions options, bool acksFromMemory) =>
        Pump.Post(() => _durability.Configure(options, acksFromMemory));

    /// <summary>Makes a replica that has peers suspect, and starts to persist its flags.</summary>
    /// <param name="marked">Runs afterwards, on the pump.</param>
    /// <param name="stopped">Runs instead if the replica has stopped.</param>
    internal void MarkSuspect(Action marked, Action stopped) =>
        Pump.Post(
            () =>
            {
                // A witness may not know the current voters, but it is never the only voter.
                if (Log.IsWitness || Node.Configuration.HasOthersThan(Node.SelfId))
                    Node.Distrust();
                _hardState.PersistFlags();
                marked();
            },
            stopped
        );

    internal Task<ProposeResult> ChangeConfigurationAsync(RaftConfigurationChange change) =>
        Pump.QueryAsync(() => Node.ProposeConfiguration(change, Log.NowMs), static () => ProposeResult.NotLeader);

    internal Task<ProposeResult> TransferLeadershipAsync(NodeId target) =>
        Pump.QueryAsync(() => Node.TransferLeadership(target), static () => ProposeResult.NotLeader);

    /// <summary>Returns the progress of all members, including the leader; empty on a non-leader.</summary>
    internal Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() =>
        Pump.QueryAsync<IReadOnlyList<PeerProgress>>(() => Members.CopyProgress().ToArray(), static () => []);

    /// <summary>Describes this replica's log, in any role and also after a stop.</summary>
    internal Task<ReplicaDescription> DescribeAsync() => Pump.QueryAsync(Describe, Describe);

    void ILogObserver.Ackable(LogIndex lastIndex, Term term, long generation) =>
        Pump.Post(new AckableOperation(this, lastIndex, term, generation));

    void ILogObserver.WritesStalled(DiskException cause) => Pump.Post(() => SetStallCause(cause));

    void ILogObserver.WritesResumed() => Pump.Post(() => SetStallCause(null));

    void ILogObserver.Failed(StorageFailedException failure) => StorageFailed(failure);

    /// <summary>Reports that the disk or the state journal no longer accepts writes.</summary>
    private void StorageFailed(StorageFailedException failure) =>
        Pump.Post(() =>
        {
            if (
                failure.InnerException is LogCorruptException { Corruption: { Kind: CorruptionKind.Diverged } diverged }
            )
            {
                StopAndRefill(diverged);
                return;
            }

            Replication.Log.StorageFailed(_services.Logger, Log.Name, failure);
            Stop(ReplicaHealth.Failed);

            // Reopen only after a disk error. A journal failure is broker-wide and permanent, and inconsistent state
            // must not be reused.
            if (failure.InnerException is DiskException)
                RequestReopen();
        });

    private void SetStallCause(DiskException? cause)
    {
        Backlog.SetStallCause(cause);
        Log.Health = cause is null ? ReplicaHealth.Healthy : ReplicaHealth.DiskFull;
        if (cause is null)
            return;
        if (Node.IsLoneVoter())
            Commands.Fail(CommandOutcome.StorageError);
        _listener.DiskFilled();
    }

    private ReplicaDescription Describe() =>
        new(Node.Self())
        {
            IsLeader = Log.IsLeader && Members.HasLiveQuorum,
            IsCorrupt = Log.IsStopped,
            IsSuspect = Node.IsSuspect,
            IsRefilling = Node.IsRefilling,
            HasMissedConfiguration = Node.HasMissedConfiguration,
            Term = Node.Term,
            LastTerm = Store.LastTerm,
            LastIndex = Store.LastIndex,
            EndOffset = Store.EndOffset,
            Configuration = Node.Configuration,
            ConfigurationIndex = Node.ConfigurationIndex,
        };

    private void Receive(in RaftMessage message, LogEntry[] entries)
    {
        foreach (var entry in entries)
        {
            if (entry.Payload is { } payload)
                _borrowed.Add(payload);
        }

        if (message.Chunk is { } chunk)
            _borrowed.Add(chunk);
        if (TryHandleRepair(message) || Compaction.TryHandle(message) || TrimNotices.TryHandle(message))
            return;
        if (entries.Length > 0)
            Log.IsTrimmedWhole = TrimNotices.Covers(Store) && _services.Admission.IsFull;
        ReadOnlySpan<LogEntry> accepted = entries;
        if (Backlog.TryAccept(ref accepted, message.CommitIndex) && _missedCompaction.Admits(Node, message, accepted))
            Node.Step(message, accepted);
    }

    /// <summary>Handles a message that the core must not see. A replica that is closed still repairs.</summary>
    private void Drop(in RaftMessage message, LogEntry[] entries)
    {
        var isRepair = Log.Health == ReplicaHealth.Damaged && TryHandleRepair(message);
        if (!isRepair && Corruption.OnMessageWhileStopped(message) is { } corruption)
            RequestRefill(corruption);
        message.Release(entries);
    }

    private bool TryHandleRepair(in RaftMessage message)
    {
        // If the I/O queue is full, the requester times out and tries again.
        if (
            message.Kind == RaftMessageKind.RepairRequest
            && _repairSource.Prepare(message, MissingSegments.LogStartOffset) is { } respond
        )
            _services.Io.TryRun(new DelegateIoJob(respond));
        else if (message is { Kind: RaftMessageKind.RepairResponse, Sequence: MissingSegments.Sequence })
            MissingSegments.OnResponse(message);
        else if (message.Kind == RaftMessageKind.RepairResponse)
            Fetcher.OnResponse(message);
        return message.Kind is RaftMessageKind.RepairRequest or RaftMessageKind.RepairResponse;
    }

    // The frequent operations are classes, which need one allocation instead of three.
    private sealed class TickOperation(RaftReplica replica) : ReplicaOperation
    {
        private int _isQueued;

        internal void Post()
        {
            if (Interlocked.Exchange(ref _isQueued, 1) == 0)
                replica.Pump.Post(this);
        }

        internal override void Execute()
        {
            Volatile.Write(ref _isQueued, 0);

            // Drop the tick if the group has quiesced since it was posted.
            if (replica.Node.IsQuiesced)
                return;
            replica._offer.TickBegan();
            replica.Node.Tick();
            replica._campaigns.Ticked();
            replica._hasTicked = true;
        }

        internal override void Abandon() => Volatile.Write(ref _isQueued, 0);
    }

    private sealed class StepOperation(RaftReplica replica, RaftMessage message, LogEntry[] entries) : ReplicaOperation
    {
        /// <summary>A log that ends in the leader's term is a prefix of the leader's log (Raft §5.3).</summary>
        internal override bool MayTruncate =>
            entries.Length > 0
            && (
                message.Term > replica.Node.Term
                || (entries[0].Index <= replica.Store.LastIndex && replica.Store.LastTerm != message.Term)
            );

        internal override void Execute()
        {
            if (replica.Divergence.Rejects(message, replica.Node.LastIndex))
                Abandon();
            else
                replica.Receive(message, entries);
        }

        internal override void Abandon() => replica.Drop(message, entries);
    }

    private sealed class AckableOperation(RaftReplica replica, LogIndex lastIndex, Term term, long logGeneration)
        : ReplicaOperation
    {
        internal override void Execute() => replica.EntriesAckable(lastIndex, term, logGeneration);
    }
}

using Microsoft.Extensions.Logging;
using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Time;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// The coordinator for one partition of an internal topic, active while this broker leads it. Loads the state, passes
/// requests to the state machine, appends the resulting records, and sends responses once they are committed. Discards
/// the state when leadership ends.
/// </summary>
/// <remarks>
/// All work runs in the mailbox's drain loop, on a posting thread: a socket thread, a pump that completed an append, a
/// timer or a loader. The loop never blocks. Records are replayed before they commit, so that the next decision sees
/// them. If an append fails, the later decisions are invalid, and the shard reloads its state.
/// </remarks>
internal sealed class CoordinatorShard : IPartitionWatcher
{
    /// <summary>
    /// The number of operations a posting thread runs before handing the drain loop to the thread pool.
    /// </summary>
    private const int OperationsPerDrainMax = 64;

    /// <summary>
    /// Once a batch reaches this size, it is closed before the next request. Closing it between requests lets the
    /// records of one request commit together.
    /// </summary>
    private const int BatchBytesTarget = 256 << 10;

    /// <summary>The size at which even one request's records are split. A single record may exceed it.</summary>
    private const int BatchBytesMax = 1_000_000;

    /// <summary>
    /// Requests are rejected with a retriable error while more than this many bytes are uncommitted. This limit is well
    /// below the partition's own limit.
    /// </summary>
    private const long InFlightBytesMax = 16L << 20;

    /// <summary>
    /// Timers further away than this are left to the coordinator's sweep, so that an idle shard has no timer armed.
    /// </summary>
    internal const long TimerHorizonMs = 2000;

    private readonly CoordinatorServices _services;
    private readonly CoordinatorKind _kind;
    private readonly Partition _partition;
    private readonly ShardMailbox _mailbox = new();
    private readonly TimerWake _wake;
    private readonly InFlightBatches _inFlight = new();
    private readonly UnconfirmedResponses _unconfirmed;
    private volatile ShardState _state;
    private AppendBatch? _open;
    private HostedMachine? _machine;
    private ShardLoader? _loader;
    private Term _term;
    private Offset? _unreadFrom;
    private int _servedTerm = -1;
    private readonly List<TaskCompletionSource> _loadWaiters = [];
    private long _loadingSinceMs;
    private MetadataImage? _appliedImage;
    private bool _isStopped;

    internal CoordinatorShard(CoordinatorServices services, CoordinatorKind kind, Partition partition)
    {
        (_services, _kind, _partition) = (services, kind, partition);
        _wake = new TimerWake(this);
        _unconfirmed = new UnconfirmedResponses(this, partition);
    }

    /// <summary>The shard's state. Thread-safe.</summary>
    internal ShardState State
    {
        get => _state;
        private set => _state = value;
    }

    internal Partition Partition => _partition;

    /// <summary>
    /// The leader epoch for which the state was loaded. Records are appended only in this epoch. Use only in the
    /// shard's drain loop.
    /// </summary>
    internal Term Term => _term;

    /// <summary>
    /// Completes when the shard is active, or when this broker does not lead the partition. A new leader must commit
    /// its first entry and then load before it is active. Thread-safe.
    /// </summary>
    internal Task WaitForLoadAsync()
    {
        var waiter = new LoadWaiter();
        Post(waiter);
        return waiter.Completion.Task;
    }

    internal void Attach()
    {
        _partition.Watch(this);
        Post(new Reconcile());
    }

    /// <summary>Stops watching the partition, and fails all pending requests.</summary>
    internal void Detach()
    {
        _partition.Unwatch(this);
        Post(new Stop());
    }

    /// <summary>Posts an operation, and runs the drain loop if no other thread is running it.</summary>
    internal void Post(ShardOperation operation)
    {
        if (_mailbox.Post(operation))
            Drain();
    }

    /// <summary>
    /// Runs <paramref name="work"/> in the drain loop, unless <paramref name="machine"/> has been unloaded by then.
    /// Thread-safe.
    /// </summary>
    internal void Post(HostedMachine machine, Action work) => Post(new MachineWork(machine, work));

    public void PartitionChanged(Partition partition, bool isOnlyWatcher)
    {
        // This is called on every commit, but only leadership changes matter.
        var status = partition.Status;
        var servable = IsServable(status) ? status.LeaderEpoch.Value : -1;
        if (servable != Volatile.Read(ref _servedTerm))
            Post(new Reconcile());
    }

    /// <summary>Polls for work that no event triggers: distant timers and load retries.</summary>
    internal void Sweep() => Post(new SweepOperation());

    // The following members run in the drain loop.

    /// <summary>Serves a request, or fails it if the shard is inactive or overloaded.</summary>
    internal void Serve(ShardCall call)
    {
        if (State == ShardState.Idle)
            ReconcileNow();
        if (State != ShardState.Active)
        {
            call.Fail(
                State == ShardState.Loading || _partition.Status.IsLeader
                    ? ErrorCode.CoordinatorLoadInProgress
                    : ErrorCode.NotCoordinator
            );
            return;
        }

        if (_inFlight.Bytes > InFlightBytesMax && !call.AppendsNothing)
        {
            // Clients retry on this error for every coordinator API.
            call.Fail(ErrorCode.CoordinatorLoadInProgress);
            return;
        }

        ApplyMetadata();
        if (_open?.Bytes >= BatchBytesTarget)
            Flush();
        // _machine is not null while the shard is active.
        call.Serve(_machine!, _services.Now);
    }

    /// <summary>
    /// Appends a record, which the state machine replays immediately. Records from one drain share a batch, except that
    /// each transactional <paramref name="writer"/> gets a separate batch.
    /// </summary>
    internal void Append(byte[] key, byte[]? value, long timestampMs, ITransactionWriter? writer = null)
    {
        if (
            _open is { } open
            && (open.Writer != writer || open.Bytes + key.Length + (value?.Length ?? 0) > BatchBytesMax)
        )
            Flush();
        _open ??= new AppendBatch(this, writer);
        _open.Add(key, value, timestampMs);
    }

    /// <summary>
    /// Appends a marker after all records so far. <paramref name="completed"/> is called in the drain loop once the
    /// marker is committed or rejected, unless the state machine is unloaded first.
    /// </summary>
    internal void AppendMarker(in TransactionMarker marker, MarkerKind kind, Action<ProduceOutcome> completed)
    {
        Flush();
        var append = new MarkerAppend(this);
        append.Committed = () => completed(append.Outcome);
        _inFlight.Add(append);
        _partition.AppendMarker(marker, kind, append, 0, _term);
    }

    /// <summary>
    /// Sends a response once all records so far are committed, and a quorum has confirmed that this broker was still
    /// leader after the decision.
    /// </summary>
    internal void Respond(ShardCall call, object response)
    {
        // The open batch is submitted after this decision. Its commit therefore proves both that all earlier records
        // are committed and that this broker was still the leader.
        if (_open is { } open)
            open.AddResponse(new CoordinatorResponse(call, response));
        else
            _unconfirmed.Add(new CoordinatorResponse(call, response), _inFlight.Newest);
    }

    /// <summary>
    /// Calls <paramref name="action"/> in the drain loop once all records so far are committed, unless the state
    /// machine is unloaded first.
    /// </summary>
    internal void WhenCommitted(Action action)
    {
        if (LastPending() is { } batch)
            batch.Committed += action;
        else
            action();
    }

    /// <summary>The state machine; null unless the shard is active.</summary>
    internal HostedMachine? Machine => _machine;

    /// <summary>True if this loader is still the current one. Thread-safe.</summary>
    internal bool IsWaitingFor(ShardLoader loader) => ReferenceEquals(Volatile.Read(ref _loader), loader);

    internal void Loaded(ShardLoader loader)
    {
        if (!IsWaitingFor(loader))
            return;
        Volatile.Write(ref _loader, null);
        if (loader.HasFailed)
        {
            // A leadership change, a disk error or compaction interrupted the load. The next call or sweep retries.
            BecomeIdle();
            return;
        }

        if (loader.Scan.SkippedCount > 0)
            Log.RecordsSkipped(_services.Logger, _partition.Name, loader.Scan.SkippedCount, _kind.Subject);
        var tookMs = _services.Now.UptimeMs - _loadingSinceMs;
        var machine = loader.Machine;
        var level = LevelOf(machine);
        Log.Loaded(
            _services.Logger,
            level,
            _kind.Subject,
            _partition.Name,
            machine.Contents,
            loader.Scan.RecordsCount,
            tookMs
        );
        BeginLeading(machine);
    }

    internal void Completed(PendingAppend batch)
    {
        if (!_inFlight.MarkCompleted(batch))
        {
            // The batch belongs to an unloaded state machine, whose requests have already failed. Reload once no such
            // batch remains.
            if (_inFlight.AllCompleted)
                ReconcileNow();
            return;
        }

        if (batch.HasFailed)
        {
            (batch as AppendBatch)?.Writer?.Rejected(batch.Outcome.Status);
            Unload(ErrorOf(batch.Outcome.Status), ReasonOf(batch.Outcome.Status, _partition.Status));
            return;
        }

        if (HasMissedRecords(_partition.Status))
        {
            ReconcileNow();
            return;
        }

        while (_inFlight.TryTakeOldest(out var oldest))
        {
            Deliver(oldest.Responses);
            oldest.Committed?.Invoke();
        }
    }

    /// <summary>Handles the result of a quorum check that this broker still leads in the loaded term.</summary>
    internal void Confirmed(UnconfirmedResponses.QuorumCheck quorumCheck)
    {
        if (!_unconfirmed.TryTake(quorumCheck))
            return;

        // A broker cannot lose and regain leadership within one term. So if this broker still leads in the loaded term,
        // it received the confirmation as the leader, and not as a follower of another leader.
        var status = _partition.Status;
        if (!quorumCheck.IsConfirmed || !IsServable(status) || status.LeaderEpoch != _term)
        {
            foreach (var pending in quorumCheck.Responses)
                ((ShardCall)pending.Handle).Fail(ErrorCode.NotCoordinator);
        }
        else if (quorumCheck.After is { } batch && _inFlight.All.Contains(batch))
        {
            foreach (var pending in quorumCheck.Responses)
                batch.AddResponse(pending);
        }
        else
        {
            Deliver(quorumCheck.Responses);
        }
    }

    /// <summary>Fires due timers, a limited number at a time.</summary>
    internal void FireTimers()
    {
        var now = _services.Now;
        // _machine is not null: IsTimerDue is true only while the shard is active.
        for (var i = 0; i < OperationsPerDrainMax && IsTimerDue(now); i++)
            _machine!.FireNextTimer(now);
        if (IsTimerDue(now))
            Post(new MoreTimers());
    }

    // _machine is not null while the shard is active.
    private bool IsTimerDue(in DecisionTime now) => State == ShardState.Active && _machine!.NextTimerMs <= now.UptimeMs;

    private static bool IsServable(in PartitionStatus status) =>
        status.IsLeader
        && status.CanServe
        && status.Health is not (ReplicaHealth.Failed or ReplicaHealth.Damaged or ReplicaHealth.Closed);

    private static ErrorCode ErrorOf(ProduceStatus status) =>
        status switch
        {
            ProduceStatus.NotEnoughReplicas or ProduceStatus.Overloaded => ErrorCode.CoordinatorNotAvailable,
            _ => ErrorCode.NotCoordinator,
        };

    private static void Deliver(IReadOnlyList<CoordinatorResponse> responses)
    {
        foreach (var pending in responses)
            ((ShardCall)pending.Handle).Respond(pending.Response);
    }

    private void Drain()
    {
        for (var i = 0; i < OperationsPerDrainMax; i++)
        {
            var operation = _mailbox.TryTake();
            if (operation is null)
            {
                // Flush this drain's records as one batch. That may post more operations or completions.
                EndDrain();
                operation = _mailbox.TakeOrRelease();
                if (operation is null)
                    return;
            }

            Run(operation);
        }

        EndDrain();
        ThreadPool.UnsafeQueueUserWorkItem(static shard => shard.ContinueDrain(), this, preferLocal: false);
    }

    private void EndDrain()
    {
        Flush();
        ArmTimer();
        _partition.DeferPreferredLeader = _machine?.IsRebalancing == true;
    }

    private void ContinueDrain()
    {
        if (_mailbox.TakeOrRelease() is not { } operation)
            return;
        Run(operation);
        Drain();
    }

    private void Run(ShardOperation operation)
    {
        try
        {
            operation.Execute(this);
        }
        // The shard's fault boundary: a broken invariant reloads the shard instead of crashing the broker.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.ShardBroke(_services.Logger, _kind.Subject, _partition.Name, e);
            if (operation is ShardCall call)
                call.Fail(ErrorCode.UnknownServerError);
            Unload(ErrorCode.NotCoordinator, reason: null);
        }
    }

    private void ReconcileNow()
    {
        var status = _partition.Status;
        var isServable = !_isStopped && IsServable(status);
        if (State != ShardState.Idle && (!isServable || status.LeaderEpoch != _term))
            Unload(ErrorCode.NotCoordinator, ReasonOf(status));
        if (State != ShardState.Idle && HasMissedRecords(status))
            Unload(ErrorCode.CoordinatorLoadInProgress, reason: null);
        if (State == ShardState.Idle && isServable && _inFlight.AllCompleted)
            BeginLoading(status);
        if (State == ShardState.Idle && (_isStopped || !status.IsLeader))
            CompleteLoadWaiters();
        Volatile.Write(ref _servedTerm, State == ShardState.Idle ? -1 : _term.Value);
    }

    /// <summary>
    /// True if records were committed that the load did not read. This can happen after an append fails on a full disk.
    /// The batch stays in the log, beyond the offset at which the next load stops, and commits once there is disk
    /// space.
    /// </summary>
    private bool HasMissedRecords(in PartitionStatus status) => status.HighWatermark > _unreadFrom;

    private void BeginLoading(in PartitionStatus status)
    {
        _term = status.LeaderEpoch;
        _unreadFrom = status.LogEndOffset > status.HighWatermark ? status.HighWatermark : null;
        var machine = _kind.NewMachine(this);
        if (status.LogStartOffset >= status.HighWatermark)
        {
            BeginLeading(machine);
            return;
        }

        var loader = new ShardLoader(this, _services.Blocking, machine, status);
        Volatile.Write(ref _loader, loader);
        _loadingSinceMs = _services.Now.UptimeMs;
        State = ShardState.Loading;
        if (loader.Scan.TryStart())
            return;
        Volatile.Write(ref _loader, null);
        BecomeIdle();
    }

    private void BeginLeading(HostedMachine machine)
    {
        _machine = machine;
        _appliedImage = null;
        ApplyMetadata();
        State = ShardState.Active;
        machine.BeginLeading(_services.Now);
        CompleteLoadWaiters();
    }

    /// <summary>Logs empty shards at Debug level, because most shards of a small cluster are empty.</summary>
    private static LogLevel LevelOf(HostedMachine machine) => machine.Count > 0 ? LogLevel.Information : LogLevel.Debug;

    private static string? ReasonOf(ProduceStatus rejection, in PartitionStatus status) =>
        rejection switch
        {
            ProduceStatus.NotEnoughReplicas =>
                "the partition has too few in-sync replicas (ISR) to accept writes; clients will retry",
            ProduceStatus.Overloaded => "the partition has too much uncommitted data; clients will retry",
            ProduceStatus.InvalidProducerEpoch or ProduceStatus.InvalidTransactionState =>
                "the partition rejected a transactional batch; reloading the coordinator state",
            _ => ReasonOf(status),
        };

    private static string? ReasonOf(in PartitionStatus status) =>
        status switch
        {
            { Health: ReplicaHealth.Closed } => null,
            { Health: ReplicaHealth.Failed or ReplicaHealth.Damaged } =>
                "the local replica is corrupt or has failed (see earlier log messages); clients will look for a new coordinator",
            { IsLeader: true } => "it was re-elected as the partition leader; reloading the coordinator state",
            _ => "it is no longer the partition leader; clients will find the new coordinator",
        };

    /// <summary>
    /// Unloads the state. Pending requests fail with an error that makes clients retry or rediscover the coordinator.
    /// </summary>
    /// <param name="error">The error for pending requests.</param>
    /// <param name="reason">The reason to log; null to log nothing.</param>
    private void Unload(ErrorCode error, string? reason)
    {
        Volatile.Write(ref _loader, null);
        _machine?.Unload(error);
        foreach (var batch in _inFlight.All.Append(_open).OfType<PendingAppend>())
        {
            foreach (var pending in batch.Responses)
                ((ShardCall)pending.Handle).Fail(error);
        }

        foreach (var pending in _unconfirmed.TakeAll())
            ((ShardCall)pending.Handle).Fail(error);
        if (reason is not null && _machine is { } machine)
        {
            var level = LevelOf(machine);
            Log.LetGo(_services.Logger, level, _kind.Subject, _partition.Name, machine.Contents, reason);
        }

        BecomeIdle();
    }

    private void BecomeIdle()
    {
        _machine = null;
        _open = null;
        _inFlight.Reset();
        State = ShardState.Idle;
        CompleteLoadWaiters();
        Volatile.Write(ref _servedTerm, -1);
    }

    private void CompleteLoadWaiters()
    {
        foreach (var pending in _loadWaiters)
            pending.TrySetResult();
        _loadWaiters.Clear();
    }

    private PendingAppend? LastPending() => _open ?? _inFlight.Newest;

    private void Flush()
    {
        _unconfirmed.Confirm();
        if (_open is not { } batch)
            return;
        _open = null;
        _inFlight.Add(batch);
        batch.Produce(_partition, _services.Payloads, _term);
    }

    private void ArmTimer()
    {
        // _machine is not null while the shard is active.
        var next = State == ShardState.Active ? _machine!.NextTimerMs ?? long.MaxValue : long.MaxValue;
        if (next == long.MaxValue)
            return;
        var delayMs = next - _services.Now.UptimeMs;
        if (delayMs < TimerHorizonMs)
            _wake.Arm(_services.Deadlines, next, Math.Max(delayMs, 0));
    }

    /// <summary>
    /// Refreshes the metadata, so that a request sees every topic and config committed before it arrived.
    /// </summary>
    private void ApplyMetadata()
    {
        var image = _services.Cluster.Image;
        if (ReferenceEquals(image, _appliedImage) || _machine is null)
            return;
        _appliedImage = image;
        _machine.ApplyMetadata(image);
    }

    private void SweepNow()
    {
        ReconcileNow();
        ApplyMetadata();
        FireTimers();
    }

    /// <summary>Work that a state machine posted to its own shard.</summary>
    private sealed class MachineWork(HostedMachine machine, Action work) : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            if (ReferenceEquals(shard._machine, machine))
                work();
        }
    }

    /// <summary>Posted when the partition's leadership may have changed.</summary>
    private sealed class Reconcile : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.ReconcileNow();
    }

    /// <summary>Waits until the shard is ready for clients.</summary>
    private sealed class LoadWaiter : ShardOperation
    {
        internal TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override void Execute(CoordinatorShard shard)
        {
            if (shard.State == ShardState.Active)
            {
                Completion.TrySetResult();
                return;
            }

            shard._loadWaiters.Add(Completion);
            shard.ReconcileNow();
        }
    }

    /// <summary>Shuts the shard down.</summary>
    private sealed class Stop : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            shard._isStopped = true;
            shard.Unload(ErrorCode.NotCoordinator, reason: null);
        }
    }

    private sealed class SweepOperation : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.SweepNow();
    }

    /// <summary>
    /// The shard's single entry in the broker's deadline wheel, rescheduled for the state machine's next timer.
    /// </summary>
    private sealed class TimerWake(CoordinatorShard shard) : Deadline
    {
        private long _dueMs;
        private bool _isArmed;

        internal void Arm(DeadlineWheel wheel, long dueMs, long delayMs)
        {
            if (_isArmed)
            {
                // If the entry is already firing, the drain loop rearms it after handling the expiry.
                if (_dueMs <= dueMs || !wheel.Cancel(this))
                    return;
            }

            (_isArmed, _dueMs) = (true, dueMs);
            wheel.Add(this, TimeSpan.FromMilliseconds(delayMs));
        }

        /// <summary>Marks the entry as fired. Use only in the shard's drain loop.</summary>
        internal void MarkFired() => _isArmed = false;

        protected override void Expired() => shard.Post(new TimerFired());
    }

    /// <summary>Posted when the deadline wheel entry fires.</summary>
    private sealed class TimerFired : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            shard._wake.MarkFired();
            shard.FireTimers();
        }
    }

    private sealed class MoreTimers : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.FireTimers();
    }
}

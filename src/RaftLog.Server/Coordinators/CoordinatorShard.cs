using Microsoft.Extensions.Logging;
using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Time;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// The coordinator of one partition of an internal topic, as long as this broker leads it: loads the state, has the
/// machine decide, appends its records, and lets answers go when these are committed. When leadership ends, it forgets everything.
/// </summary>
/// <remarks>
/// Everything happens on a drain of the mailbox, which whoever posts runs: a socket's thread, a pump that completed an append, a timer, a
/// loader. Nothing in it blocks. Records are replayed when they are handed to the partition, so that the next decision sees them; should the
/// append fail, what was decided on it is worth nothing, and the shard loads its state anew.
/// </remarks>
internal sealed class CoordinatorShard : IPartitionWatcher
{
    /// <summary>How long one poster drains for others before it hands on to the pool.</summary>
    private const int OperationsPerDrainMax = 64;

    /// <summary>When a batch is full; a single record may be longer.</summary>
    private const int BatchBytesMax = 256 << 10;

    /// <summary>
    /// With more bytes than this waiting for their commit, requests are refused with a retriable error. It lies well below what the partition
    /// refuses.
    /// </summary>
    private const long InFlightBytesMax = 16L << 20;

    /// <summary>Timers that are due later are left to the coordinator's sweep, so that an idle shard keeps no clock running.</summary>
    internal const long NearMs = 2000;

    private readonly CoordinatorServices _services;
    private readonly CoordinatorKind _kind;
    private readonly Partition _partition;
    private readonly ShardMailbox _mailbox = new();
    private readonly TimerWake _wake;
    private readonly InFlightBatches _inFlight = new();
    private readonly UnconfirmedAnswers _unconfirmed;
    private volatile ShardState _state;
    private AppendBatch? _open;
    private HostedMachine? _machine;
    private ShardLoader? _loader;
    private Term _term;
    private Offset? _unreadFrom;
    private int _servedTerm = -1;
    private readonly List<TaskCompletionSource> _awaitingService = [];
    private long _nextTimerMs = long.MaxValue;
    private long _loadingSinceMs;
    private MetadataImage? _followed;
    private bool _isStopped;

    internal CoordinatorShard(CoordinatorServices services, CoordinatorKind kind, Partition partition)
    {
        (_services, _kind, _partition) = (services, kind, partition);
        _wake = new TimerWake(this);
        _unconfirmed = new UnconfirmedAnswers(this, partition);
    }

    /// <summary>Where the shard stands. Any thread.</summary>
    internal ShardState State
    {
        get => _state;
        private set => _state = value;
    }

    /// <summary>The partition.</summary>
    internal Partition Partition => _partition;

    /// <summary>When its next timer is due, in ms of uptime. Any thread.</summary>
    internal long NextTimerMs => Volatile.Read(ref _nextTimerMs);

    /// <summary>The leader epoch that the machine was loaded for, and in which alone its records are appended; for the drain.</summary>
    internal Term Term => _term;

    /// <summary>
    /// Completes when calls are served here, or are not to be: this broker does not lead the partition. It may lead it for a moment before its
    /// first entry is committed, and then has to load. Any thread.
    /// </summary>
    internal Task ServiceAsync()
    {
        var question = new AwaitService();
        Post(question);
        return question.Answer.Task;
    }

    /// <summary>Begins to follow the partition.</summary>
    internal void Attach()
    {
        _partition.Watch(this);
        Post(new Reconcile());
    }

    /// <summary>Stops following the partition, and answers all requests that wait.</summary>
    internal void Detach()
    {
        _partition.Unwatch(this);
        Post(new Stop());
    }

    /// <summary>Posts an operation, and drains when nobody does.</summary>
    internal void Post(ShardOperation operation)
    {
        if (_mailbox.Post(operation)) Drain();
    }

    /// <summary>Has <paramref name="work"/> done on the drain, unless <paramref name="machine"/> has ended by then. Any thread.</summary>
    internal void Post(HostedMachine machine, Action work) => Post(new MachineWork(machine, work));

    /// <inheritdoc/>
    public void PartitionMoved(Partition partition, bool isOnlyOne)
    {
        // Every commit comes by here; only a change of leadership is news.
        var status = partition.Status;
        var servable = IsServable(status) ? status.LeaderEpoch.Value : -1;
        if (servable != Volatile.Read(ref _servedTerm)) Post(new Reconcile());
    }

    /// <summary>Looks at everything that nobody announces: timers that were far away, a load to try again.</summary>
    internal void Sweep() => Post(new SweepOperation());

    // What follows runs on the drain.

    /// <summary>Serves a request, or says why not.</summary>
    internal void Serve(ShardCall call)
    {
        if (State == ShardState.Idle) ReconcileNow();
        if (State != ShardState.Active)
        {
            call.Fail(State == ShardState.Loading || _partition.Status.IsLeader ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator);
            return;
        }

        if (_inFlight.Bytes > InFlightBytesMax && !call.AppendsNothing)
        {
            // Clients of every API of the coordinator come again after this one.
            call.Fail(ErrorCode.CoordinatorLoadInProgress);
            return;
        }

        FollowMetadata();
        call.Serve(_machine!, _services.Now); // active
    }

    /// <summary>
    /// Appends a record, which the machine replays at once. What is appended in one drain travels as one batch; the records of a
    /// <paramref name="writer"/> get one of their own.
    /// </summary>
    internal void Append(byte[] key, byte[]? value, long timestampMs, ITransactionWriter? writer = null)
    {
        if (_open is { } open && (open.Writer != writer || open.Bytes + key.Length + (value?.Length ?? 0) > BatchBytesMax)) Flush();
        _open ??= new AppendBatch(this, writer);
        _open.Add(key, value, timestampMs);
    }

    /// <summary>
    /// Offers the partition a marker, behind all records so far. <paramref name="judged"/> hears on the drain that it is committed, or why it was
    /// left out; nothing, if the machine ends first.
    /// </summary>
    internal void AppendMarker(in TransactionMarker marker, MarkerKind kind, Action<ProduceOutcome> judged)
    {
        Flush();
        var append = new MarkerAppend(this);
        append.Committed = () => judged(append.Outcome);
        _inFlight.Add(append);
        _partition.AppendMarker(marker, kind, append, 0, _term);
    }

    /// <summary>Answers a call once everything appended so far is committed, and a quorum has shown that this broker still led after the decision.</summary>
    internal void Answer(ShardCall call, object response)
    {
        // The commit of a batch that has not left yet shows both.
        if (_open is { } open) open.Await(new TicketAnswer(call, response));
        else _unconfirmed.Add(new TicketAnswer(call, response), _inFlight.Newest);
    }

    /// <summary>Has <paramref name="action"/> called on the drain once everything appended so far is committed; never, if the machine ends first.</summary>
    internal void WhenCommitted(Action action)
    {
        if (LastPending() is { } batch) batch.Committed += action;
        else action();
    }

    /// <summary>The machine, while active.</summary>
    internal HostedMachine? Machine => _machine;

    /// <summary>Whether a loader's work is still wanted. Any thread.</summary>
    internal bool IsWaitingFor(ShardLoader loader) => ReferenceEquals(Volatile.Read(ref _loader), loader);

    /// <summary>A load is over.</summary>
    internal void Loaded(ShardLoader loader)
    {
        if (!IsWaitingFor(loader)) return;
        Volatile.Write(ref _loader, null);
        if (loader.HasFailed)
        {
            // Leadership moved, the disk refused or compaction overtook it: the next call or sweep looks again.
            BecomeIdle();
            return;
        }

        if (loader.SkippedCount > 0) Log.RecordsSkipped(_services.Logger, _partition.Name, loader.SkippedCount, _kind.Subject);
        var tookMs = _services.Now.UptimeMs - _loadingSinceMs;
        var machine = loader.Machine;
        var level = LevelOf(machine);
        Log.Loaded(_services.Logger, level, _kind.Subject, _partition.Name, machine.Contents, loader.RecordsCount, tookMs);
        BeginLeading(machine);
    }

    /// <summary>An append is committed, or has failed.</summary>
    internal void Completed(PendingAppend batch)
    {
        if (!_inFlight.Answered(batch))
        {
            // Of a life that has ended: its answers were given then. Now the next may begin.
            if (_inFlight.AllAnswered) ReconcileNow();
            return;
        }

        if (batch.HasFailed)
        {
            (batch as AppendBatch)?.Writer?.Refused(batch.Outcome.Status);
            LetGo(ErrorOf(batch.Outcome.Status), ReasonOf(batch.Outcome.Status, _partition.Status));
            return;
        }

        if (HasMissedRecords(_partition.Status))
        {
            ReconcileNow();
            return;
        }

        while (_inFlight.TryTakeOldest(out var oldest))
        {
            Deliver(oldest.Answers);
            oldest.Committed?.Invoke();
        }
    }

    /// <summary>A quorum was asked whether this broker still leads, as the term that the state belongs to.</summary>
    internal void Confirmed(UnconfirmedAnswers.Round round)
    {
        if (!_unconfirmed.TryTake(round)) return;

        // A term is led without a break: who leads it now did when the quorum answered, and not as a follower that asks another leader.
        var status = _partition.Status;
        if (!round.IsConfirmed || !IsServable(status) || status.LeaderEpoch != _term)
        {
            foreach (var answer in round.Answers) ((ShardCall)answer.Ticket).Fail(ErrorCode.NotCoordinator);
        }
        else if (round.After is { } batch && _inFlight.All.Contains(batch))
        {
            foreach (var answer in round.Answers) batch.Await(answer);
        }
        else
        {
            Deliver(round.Answers);
        }
    }

    /// <summary>Does what timers ask for, some of them at a time.</summary>
    internal void FireTimers()
    {
        var now = _services.Now;
        for (var i = 0; i < OperationsPerDrainMax && IsTimerDue(now); i++) _machine!.FireNextTimer(now); // due, so active
        if (IsTimerDue(now)) Post(new MoreTimers());
    }

    private bool IsTimerDue(in Moment now) => State == ShardState.Active && _machine!.NextTimerMs <= now.UptimeMs; // active

    private static bool IsServable(in PartitionStatus status) =>
        status.IsLeader && status.CanServe && status.Health is not (PartitionHealth.Failed or PartitionHealth.Damaged or PartitionHealth.Closed);

    private static ErrorCode ErrorOf(ProduceStatus status) => status switch
    {
        ProduceStatus.NotEnoughReplicas or ProduceStatus.Overloaded => ErrorCode.CoordinatorNotAvailable,
        _ => ErrorCode.NotCoordinator,
    };

    private static void Deliver(IReadOnlyList<TicketAnswer> answers)
    {
        foreach (var answer in answers) ((ShardCall)answer.Ticket).Answer(answer.Response);
    }

    private void Drain()
    {
        for (var i = 0; i < OperationsPerDrainMax; i++)
        {
            var operation = _mailbox.TryTake();
            if (operation is null)
            {
                // What was decided in this drain goes out as one batch; that may bring more work, or completions.
                EndDrain();
                operation = _mailbox.TakeOrRelease();
                if (operation is null) return;
            }

            Run(operation);
        }

        EndDrain();
        ThreadPool.UnsafeQueueUserWorkItem(static shard => shard.DrainOn(), this, preferLocal: false);
    }

    private void EndDrain()
    {
        Flush();
        ArmTimer();
        _partition.DeferPreferredLeader = _machine?.IsRebalancing == true;
    }

    private void DrainOn()
    {
        if (_mailbox.TakeOrRelease() is not { } operation) return;
        Run(operation);
        Drain();
    }

    private void Run(ShardOperation operation)
    {
        try
        {
            operation.Execute(this);
        }
#pragma warning disable CA1031 // The shard's one seam: a broken claim costs what is in memory, which is loaded again, and never the broker.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.ShardBroke(_services.Logger, _kind.Subject, _partition.Name, e);
            if (operation is ShardCall call) call.Fail(ErrorCode.UnknownServerError);
            LetGo(ErrorCode.NotCoordinator, reason: null);
        }
    }

    private void ReconcileNow()
    {
        var status = _partition.Status;
        var isServable = !_isStopped && IsServable(status);
        if (State != ShardState.Idle && (!isServable || status.LeaderEpoch != _term)) LetGo(ErrorCode.NotCoordinator, ReasonOf(status));
        if (State != ShardState.Idle && HasMissedRecords(status)) LetGo(ErrorCode.CoordinatorLoadInProgress, reason: null);
        if (State == ShardState.Idle && isServable && _inFlight.AllAnswered) BeginLoading(status);
        if (State == ShardState.Idle && (_isStopped || !status.IsLeader)) AnswerThoseAwaitingService();
        Volatile.Write(ref _servedTerm, State == ShardState.Idle ? -1 : _term.Value);
    }

    /// <summary>An append that failed on a full disk is still in the log, behind the end of the next load, and is committed when there is room.</summary>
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

        var loader = new ShardLoader(this, _partition, _services.Blocking, machine, status);
        Volatile.Write(ref _loader, loader);
        _loadingSinceMs = _services.Now.UptimeMs;
        State = ShardState.Loading;
        if (loader.TryStart()) return;
        Volatile.Write(ref _loader, null);
        BecomeIdle();
    }

    private void BeginLeading(HostedMachine machine)
    {
        _machine = machine;
        _followed = null;
        FollowMetadata();
        State = ShardState.Active;
        machine.BeginLeading(_services.Now);
        AnswerThoseAwaitingService();
    }

    /// <summary>Most partitions of a small cluster hold nothing; nobody needs to hear of those.</summary>
    private static LogLevel LevelOf(HostedMachine machine) => machine.Count > 0 ? LogLevel.Information : LogLevel.Debug;

    private static string? ReasonOf(ProduceStatus refusal, in PartitionStatus status) => refusal switch
    {
        ProduceStatus.NotEnoughReplicas => "too few of the partition's replicas are in sync to store changes; clients try again",
        ProduceStatus.Overloaded => "changes come faster than they can be stored; clients try again",
        ProduceStatus.InvalidProducerEpoch or ProduceStatus.InvalidTransactionState => "the partition refused the records of a transaction; it reads them again",
        _ => ReasonOf(status),
    };

    private static string? ReasonOf(in PartitionStatus status) => status switch
    {
        { Health: PartitionHealth.Closed } => null,
        { Health: PartitionHealth.Failed or PartitionHealth.Damaged } => "its replica of the partition cannot be used, for which the log has the cause; clients look for another coordinator",
        { IsLeader: true } => "it was elected anew, and reads them again",
        _ => "another broker takes the partition over; clients find it by themselves",
    };

    /// <summary>Forgets the state. Requests that wait are answered with an error after which clients look for the coordinator again.</summary>
    /// <param name="error">What they are told.</param>
    /// <param name="reason">What operators are told; null when they need not be.</param>
    private void LetGo(ErrorCode error, string? reason)
    {
        Volatile.Write(ref _loader, null);
        _machine?.End(error);
        foreach (var batch in _inFlight.All.Append(_open).OfType<PendingAppend>())
        {
            foreach (var answer in batch.Answers) ((ShardCall)answer.Ticket).Fail(error);
        }

        foreach (var answer in _unconfirmed.TakeAll()) ((ShardCall)answer.Ticket).Fail(error);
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
        _inFlight.Forget();
        State = ShardState.Idle;
        AnswerThoseAwaitingService();
        Volatile.Write(ref _servedTerm, -1);
    }

    private void AnswerThoseAwaitingService()
    {
        foreach (var answer in _awaitingService) answer.TrySetResult();
        _awaitingService.Clear();
    }

    private PendingAppend? LastPending() => _open ?? _inFlight.Newest;

    private void Flush()
    {
        _unconfirmed.Confirm();
        if (_open is not { } batch) return;
        _open = null;
        _inFlight.Add(batch);
        batch.Produce(_partition, _services.Payloads, _term);
    }

    private void ArmTimer()
    {
        var next = State == ShardState.Active ? _machine!.NextTimerMs ?? long.MaxValue : long.MaxValue; // active
        Volatile.Write(ref _nextTimerMs, next);
        if (next == long.MaxValue) return;
        var delayMs = next - _services.Now.UptimeMs;
        if (delayMs < NearMs) _wake.Arm(_services.Deadlines, next, Math.Max(delayMs, 0));
    }

    /// <summary>A request sees every topic and setting that was committed before it came.</summary>
    private void FollowMetadata()
    {
        var image = _services.Cluster.Image;
        if (ReferenceEquals(image, _followed) || _machine is null) return;
        _followed = image;
        _machine.Follow(image);
    }

    private void SweepNow()
    {
        ReconcileNow();
        FollowMetadata();
        FireTimers();
    }

    /// <summary>What a machine has posted for itself.</summary>
    private sealed class MachineWork(HostedMachine machine, Action work) : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            if (ReferenceEquals(shard._machine, machine)) work();
        }
    }

    /// <summary>Leadership may have changed.</summary>
    private sealed class Reconcile : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.ReconcileNow();
    }

    /// <summary>Somebody wants to send clients here once that is of use.</summary>
    private sealed class AwaitService : ShardOperation
    {
        internal TaskCompletionSource Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override void Execute(CoordinatorShard shard)
        {
            if (shard.State == ShardState.Active)
            {
                Answer.TrySetResult();
                return;
            }

            shard._awaitingService.Add(Answer);
            shard.ReconcileNow();
        }
    }

    /// <summary>The broker stops.</summary>
    private sealed class Stop : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            shard._isStopped = true;
            shard.LetGo(ErrorCode.NotCoordinator, reason: null);
        }
    }

    private sealed class SweepOperation : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.SweepNow();
    }

    /// <summary>The machine's next timer, in the broker's wheel: one element, set again as the next timer changes.</summary>
    private sealed class TimerWake(CoordinatorShard shard) : Deadline
    {
        private long _dueMs;
        private bool _isArmed;

        internal void Arm(DeadlineWheel wheel, long dueMs, long delayMs)
        {
            if (_isArmed)
            {
                // One that is just going off arms the next when it has been heard.
                if (_dueMs <= dueMs || !wheel.Cancel(this)) return;
            }

            (_isArmed, _dueMs) = (true, dueMs);
            wheel.Add(this, TimeSpan.FromMilliseconds(delayMs));
        }

        /// <summary>On the drain: it went off.</summary>
        internal void Rang() => _isArmed = false;

        protected override void Expired() => shard.Post(new Ring());
    }

    /// <summary>The wake went off.</summary>
    private sealed class Ring : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard)
        {
            shard._wake.Rang();
            shard.FireTimers();
        }
    }

    private sealed class MoreTimers : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => shard.FireTimers();
    }
}

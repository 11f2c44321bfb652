using System.Collections.Concurrent;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing;

/// <summary>
/// Sends one producer's batches to the partition leaders and applies the responses to the partition queues. All decisions are made in
/// <see cref="Pump"/>, which never runs concurrently; other threads post messages and wake it. Uses no thread while idle.
/// </summary>
internal sealed partial class BatchSender : IThreadPoolWorkItem, IContinuation, IDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);

    private static readonly ContextCallback ServeHere = static state =>
    {
        var sender = (BatchSender)state!;
        if (!sender.RunOnce(mayRunPrograms: false)) ThreadPool.UnsafeQueueUserWorkItem(sender, preferLocal: false);
    };

    private readonly RaftLogClient _client;
    private readonly ProducerSettings _settings;
    private readonly ConnectionSet _connections;
    private readonly BuilderPool _builders;
    private readonly FlushReport _report;
    private readonly PendingSends _sends;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly ConcurrentQueue<PartitionBatchQueue> _noticed = new();
    private readonly ConcurrentQueue<ProduceExchange> _settled = new();
    private readonly ConcurrentQueue<Action<long>> _mail = new();
    private readonly List<BrokerSendQueue> _lanes = [];
    private readonly PriorityQueue<PartitionBatchQueue, long> _due = new();
    private readonly HashSet<PartitionBatchQueue> _lines = [];
    private readonly HashSet<string> _missingTopics = [];
    private readonly long _graceTicks;
    private readonly long _sweepTicks;
    private readonly long _pauseTicks;
    private long _sweepAt = long.MaxValue;
    private long _ringsAt = long.MaxValue;
    private long _producerId = -1;
    private bool _isAskingForId;
    private int _wakes;

    /// <summary>
    /// The thread pool's execution context. Work started on a caller's thread outlives the call, so it must not capture the caller's context.
    /// </summary>
    private ExecutionContext? _ownContext;
    private volatile bool _hasRung;
    private volatile bool _isDisposed;

    internal BatchSender(RaftLogClient client, ProducerSettings settings, ConnectionSet connections, BuilderPool builders, FlushReport report, PendingSends sends)
    {
        (_client, _settings, _connections, _builders, _report, _sends) = (client, settings, connections, builders, report, sends);
        _time = client.Options.TimeProvider;
        _sweepTicks = (long)(SweepInterval.TotalSeconds * _time.TimestampFrequency);
        var unseen = Math.Min(LeaderChangeDetector.Interval.TotalSeconds, client.Options.RequestTimeout.TotalSeconds);
        _graceTicks = (long)(unseen * _time.TimestampFrequency);
        _pauseTicks = (long)(client.Options.RetryBackoff.TotalSeconds * _time.TimestampFrequency);
        _timer = _time.CreateTimer(static state => ((BatchSender)state!).Ring(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Notifies the sender that a partition has a new, full, sealed or urgent batch. Thread-safe.</summary>
    internal void Notice(PartitionBatchQueue line)
    {
        _noticed.Enqueue(line);
        Wake();
    }

    /// <summary>
    /// Like <c>Notice</c>, for a caller that awaits the response. Runs an idle pump on the calling thread, which is cheaper than a thread handoff.
    /// </summary>
    internal void Serve(PartitionBatchQueue line)
    {
        _noticed.Enqueue(line);
        if (_ownContext is null) Wake();
        else if (Interlocked.Increment(ref _wakes) == 1) ExecutionContext.Run(_ownContext, ServeHere, this);
    }

    /// <summary>Fails all unwritten records now, instead of waiting for their delivery timeout.</summary>
    internal void GiveUp() => Post(now => GiveUp(reason: null, now));

    void IThreadPoolWorkItem.Execute()
    {
        _ownContext ??= ExecutionContext.Capture();
        Run(mayRunPrograms: true);
    }

    /// <summary>Stops sending. Responses to in-flight requests are still handled, because they release the records' memory.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Run(bool mayRunPrograms)
    {
        while (!RunOnce(mayRunPrograms))
        {
        }
    }

    /// <summary>
    /// Runs the pump once and then completes the finished sends. Returns true if no wake-up arrived in the meantime; the next wake-up then restarts
    /// the sender.
    /// </summary>
    private bool RunOnce(bool mayRunPrograms)
    {
        var seen = Volatile.Read(ref _wakes);
        try
        {
            Pump(_time.GetTimestamp());
        }
        catch (Exception e)
        {
            // Error boundary: a client bug must neither crash the process nor leave callers waiting.
            Break(e);
        }

        var answered = _sends.Take();
        var isDone = Interlocked.CompareExchange(ref _wakes, 0, seen) == seen;
        PendingSends.Tell(answered, mayRunPrograms && isDone);
        return isDone;
    }

    private void GiveUp(Problem? reason, long now)
    {
        while (_noticed.TryDequeue(out var line)) _lines.Add(line);
        foreach (var line in _lines) line.GiveUp(reason);
        Sweep(now); // closes the open batches; the second sweep fails them
        Sweep(now);
    }

    /// <summary>Records a failure for the transaction commit or the next flush to report.</summary>
    private void Report(ProducerBatch batch, RaftLogException failure)
    {
        if (_transaction is { } transaction) transaction.Fail(failure);
        else _report.Note(batch, failure);
    }

    private void Break(Exception e)
    {
        Dispose();
        var failure = new RaftLogException("The producer", new Problem(ErrorCode.UnknownServerError, null, $"Internal client error: {e.Message}", e), TimeSpan.Zero);
        _transaction?.Fail(failure);
        while (_noticed.TryDequeue(out var line)) _lines.Add(line);
        foreach (var line in _lines) line.Break(failure);
    }

    /// <summary>Posts an async result. Not called on an application thread, so it runs the pump inline if the pump is idle.</summary>
    private void Post(Action<long> message)
    {
        _mail.Enqueue(message);
        RunHere();
    }

    private void RunHere(bool mayRunPrograms = false)
    {
        if (Interlocked.Increment(ref _wakes) == 1) Run(mayRunPrograms);
    }

    private void Ring()
    {
        _hasRung = true;
        Wake();
    }

    private void Wake()
    {
        if (Interlocked.Increment(ref _wakes) == 1) ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Pump(long now)
    {
        while (_settled.TryDequeue(out var exchange)) Settle(exchange, now);
        while (_mail.TryDequeue(out var message)) message(now);
        if (_isDisposed) return;
        while (_noticed.TryDequeue(out var line)) Look(line, now);
        while (_due.TryPeek(out var line, out var at) && at <= now)
        {
            _due.Dequeue();
            line.LookAgainAt = long.MaxValue;
            Look(line, now);
        }

        if (_transaction?.Failure is { } failure) FailAll(failure, now);
        if (now >= _sweepAt) Sweep(now);
        for (var i = 0; i < _lanes.Count; i++) Fill(_lanes[i], now); // rerouting a partition may add to _lanes
        ArmTimer(now);
    }

    /// <summary>Schedules a partition queue: either on its leader's ready list, or for a later check.</summary>
    private void Look(PartitionBatchQueue line, long now)
    {
        if (_lines.Add(line) || _sweepAt == long.MaxValue) _sweepAt = Math.Min(_sweepAt, now + _sweepTicks);
        if (line.IsInLane) return;
        var (state, lookAgainAt) = line.Look(_producerId, now);
        if (state == BatchQueueState.Waits)
        {
            LookAgain(line, lookAgainAt);
            return;
        }

        if (state == BatchQueueState.NeedsProducer) _producerId = -1;
        if (!_client.Metadata.View.TryGetLeader(line.Partition, out var leader))
        {
            _ = _client.Metadata.RenewAsync();
            LookAgain(line, now + (2 * _pauseTicks));
            return;
        }

        LaneOf(leader).Lines.Enqueue(line);
        line.IsInLane = true;
    }

    private BrokerSendQueue LaneOf(BrokerAddress broker)
    {
        foreach (var known in _lanes)
        {
            if (known.Address == broker) return known;
        }

        var lane = new BrokerSendQueue(broker);
        _lanes.Add(lane);
        return lane;
    }

    private void LookAgain(PartitionBatchQueue line, long at)
    {
        if (at >= line.LookAgainAt) return;
        line.LookAgainAt = at;
        _due.Enqueue(line, at);
    }

    /// <summary>Sends requests to a broker until no batch is ready or the in-flight limit is reached.</summary>
    private void Fill(BrokerSendQueue lane, long now)
    {
        while (lane.Lines.Count > 0 && lane.UnderWay < BrokerSendQueue.UnderWayMax)
        {
            var transaction = _transaction;
            if (transaction is not null && !TryEnlist(lane, transaction)) return;
            if (_producerId < 0)
            {
                AskForId();
                return;
            }

            if (lane.Connection is not { IsOpen: true })
            {
                Connect(lane);
                return;
            }

            var exchange = Collect(lane, now);
            if (exchange.Batches.Count == 0)
            {
                lane.Put(exchange);
                continue;
            }

            lane.UnderWay++;
            if (transaction is not null) exchange.Enter(transaction);
            exchange.Send(lane.Connection, now);
        }
    }

    /// <summary>
    /// Builds a request with one batch per ready partition, round-robin. A partition with more batches goes to the back of the list.
    /// </summary>
    private ProduceExchange Collect(BrokerSendQueue lane, long now)
    {
        var exchange = lane.Take() ?? new ProduceExchange(lane, _client, this);
        for (var lines = lane.Lines.Count; lines > 0 && !exchange.IsFull && _producerId >= 0; lines--) // a partition may exhaust the id's epochs
        {
            var line = lane.Lines.Dequeue();
            line.IsInLane = false;
            var view = _client.Metadata.View;
            var isHere = view.TryGetLeader(line.Partition, out var leader) && leader == lane.Address;
            if (isHere && line.TryTake(_producerId, now, view.Topics[line.Partition.Topic].Id) is { } batch)
            {
                if (!batch.IsSealed) Seal(batch);
                batch.Stamp();
                if (CheckSize(lane, line, batch, now)) exchange.Add(line, batch);
            }

            Look(line, now);
            if (!isHere) Wake(); // this pass may already have served the new leader
        }

        return exchange;
    }

    private void Seal(ProducerBatch batch) => _builders.Return(batch.Seal(_client.Services.Frames));

    /// <summary>Fails expired batches and reroutes partitions that wait for a broker that is no longer their leader.</summary>
    private void Sweep(long now)
    {
        var isBusy = false;
        foreach (var line in _lines)
        {
            if (line.Expire(now, Report) is { } closed) Seal(closed);
            if (line.IsEmpty) continue;
            isBusy = true;
            var topic = line.Partition.Topic;
            if (!_client.Metadata.TryGetTopic(topic, out _) && _missingTopics.Add(topic)) _ = FindMissingTopicAsync(topic);
        }

        for (var i = 0; i < _lanes.Count; i++)
        {
            if (_lanes[i].IsConnecting) Reroute(_lanes[i], now);
        }

        _sweepAt = isBusy ? now + _sweepTicks : long.MaxValue;
    }

    private void Reroute(BrokerSendQueue lane, long now)
    {
        _ = _client.Metadata.RenewAsync();
        for (var lines = lane.Lines.Count; lines > 0; lines--)
        {
            var line = lane.Lines.Dequeue();
            line.IsInLane = false;
            Look(line, now);
        }
    }

    private void ArmTimer(long now)
    {
        var next = _due.TryPeek(out _, out var due) ? Math.Min(due, _sweepAt) : _sweepAt;
        if (_hasRung) (_hasRung, _ringsAt) = (false, long.MaxValue);
        if (next >= _ringsAt || _isDisposed) return; // rearming per request would cost more than an occasional spurious wake-up
        _ringsAt = next;

        // Round up: timers count whole milliseconds, and rounding down would fire repeatedly before the deadline.
        var wait = Math.Max(1, Math.Ceiling(_time.GetElapsedTime(now, next).TotalMilliseconds));
        _timer.Change(TimeSpan.FromMilliseconds(wait), Timeout.InfiniteTimeSpan);
    }
}

using System.Collections.Concurrent;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing;

/// <summary>
/// Sends one producer's batches to the partition leaders and applies the responses to the partition queues. All
/// decisions are made in <see cref="Pump"/>, the send loop, which runs on one thread at a time. Other threads post
/// messages and wake the loop. Uses no thread while idle.
/// </summary>
internal sealed partial class BatchSender : IThreadPoolWorkItem, IContinuation, IDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);

    private static readonly ContextCallback PumpInline = static state =>
    {
        var sender = (BatchSender)state!;
        if (!sender.RunOnce(mayRunUserCode: false))
            ThreadPool.UnsafeQueueUserWorkItem(sender, preferLocal: false);
    };

    private readonly ClientCore _client;
    private readonly ProducerSettings _settings;
    private readonly ConnectionSet _connections;
    private readonly BuilderPool _builders;
    private readonly FlushReport _report;
    private readonly PendingSends _sends;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly ConcurrentQueue<PartitionBatchQueue> _scheduled = new();
    private readonly ConcurrentQueue<ProduceExchange> _completed = new();
    private readonly ConcurrentQueue<Action<long>> _posted = new();
    private readonly List<BrokerSendQueue> _brokerQueues = [];
    private readonly PriorityQueue<PartitionBatchQueue, long> _due = new();
    private readonly HashSet<PartitionBatchQueue> _queues = [];
    private readonly HashSet<string> _missingTopics = [];
    private readonly long _graceTicks;
    private readonly long _sweepTicks;
    private readonly long _backoffTicks;
    private long _sweepAt = long.MaxValue;
    private long _timerDueAt = long.MaxValue;
    private long _producerId = -1;
    private bool _isRequestingProducerId;
    private int _wakes;
    private RaftLogException? _fatalFailure;

    /// <summary>
    /// The thread pool's execution context. Work started on a caller's thread outlives the call, so it must not capture
    /// the caller's context.
    /// </summary>
    private ExecutionContext? _ownContext;
    private volatile bool _hasTimerFired;
    private volatile bool _isDisposed;

    internal BatchSender(
        ClientCore client,
        ProducerSettings settings,
        ConnectionSet connections,
        BuilderPool builders,
        FlushReport report,
        PendingSends sends
    )
    {
        (_client, _settings, _connections, _builders, _report, _sends) = (
            client,
            settings,
            connections,
            builders,
            report,
            sends
        );
        _time = client.Time;
        _sweepTicks = (long)(SweepInterval.TotalSeconds * _time.TimestampFrequency);
        var unseen = Math.Min(LeaderChangeDetector.Interval.TotalSeconds, client.Options.RequestTimeout.TotalSeconds);
        _graceTicks = (long)(unseen * _time.TimestampFrequency);
        _backoffTicks = (long)(client.Options.RetryBackoff.TotalSeconds * _time.TimestampFrequency);
        _timer = _time.CreateTimer(
            static state => ((BatchSender)state!).OnTimer(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Notifies the sender that a partition has a new, full, sealed or urgent batch. Thread-safe.</summary>
    internal void Schedule(PartitionBatchQueue queue)
    {
        _scheduled.Enqueue(queue);
        Wake();
    }

    /// <summary>
    /// Like <c>Schedule</c>, for a caller that awaits the response. If the send loop is idle, runs it on the calling
    /// thread, which is cheaper than a thread handoff.
    /// </summary>
    internal void ScheduleInline(PartitionBatchQueue queue)
    {
        _scheduled.Enqueue(queue);
        if (_ownContext is null)
            Wake();
        else if (Interlocked.Increment(ref _wakes) == 1)
            ExecutionContext.Run(_ownContext, PumpInline, this);
    }

    /// <summary>Fails all unwritten records now, instead of waiting for their delivery timeout.</summary>
    internal void AbortBatches() => Post(now => AbortBatches(reason: null, now));

    void IThreadPoolWorkItem.Execute()
    {
        _ownContext ??= ExecutionContext.Capture();
        Run(mayRunUserCode: true);
    }

    /// <summary>
    /// Stops sending. Responses to in-flight requests are still handled, because they release the records' memory.
    /// </summary>
    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Run(bool mayRunUserCode)
    {
        while (!RunOnce(mayRunUserCode)) { }
    }

    /// <summary>
    /// Runs the send loop once and then completes the finished sends. Returns true if no wake-up arrived in the
    /// meantime; the next wake-up then restarts the sender.
    /// </summary>
    private bool RunOnce(bool mayRunUserCode)
    {
        var seen = Volatile.Read(ref _wakes);
        try
        {
            Pump(_time.GetTimestamp());
        }
        catch (Exception e)
        {
            // Error boundary: a client bug must neither crash the process nor leave callers waiting.
            FailFatally(e);
        }

        var completed = _sends.Take();
        var isDone = Interlocked.CompareExchange(ref _wakes, 0, seen) == seen;
        PendingSends.Complete(completed, mayRunUserCode && isDone);
        return isDone;
    }

    private void AbortBatches(Problem? reason, long now)
    {
        while (_scheduled.TryDequeue(out var queue))
            _queues.Add(queue);
        foreach (var queue in _queues)
            queue.Abort(reason);
        Sweep(now); // closes the open batches; the second sweep fails them
        Sweep(now);
    }

    /// <summary>Records a failure for the transaction commit or the next flush to report.</summary>
    private void Report(ProducerBatch batch, RaftLogException failure)
    {
        if (_transaction is { } transaction)
            transaction.Fail(failure);
        else
            _report.RecordFailure(batch, failure);
    }

    private void FailFatally(Exception e)
    {
        Dispose();
        var failure = new RaftLogException(
            "The producer",
            new Problem(ErrorCode.UnknownServerError, null, $"Internal client error: {e.Message}", e),
            TimeSpan.Zero
        );
        _fatalFailure = failure;
        FailQueues(failure);
    }

    private void FailQueues(RaftLogException failure)
    {
        _transaction?.Fail(failure);
        while (_scheduled.TryDequeue(out var queue))
            _queues.Add(queue);
        foreach (var queue in _queues)
            queue.FailFatally(failure);
    }

    /// <summary>
    /// Posts the result of an async operation to the send loop. If the loop is idle, it runs inline, which is safe
    /// because application threads never call this method.
    /// </summary>
    private void Post(Action<long> message)
    {
        _posted.Enqueue(message);
        RunInline();
    }

    private void RunInline(bool mayRunUserCode = false)
    {
        if (Interlocked.Increment(ref _wakes) == 1)
            Run(mayRunUserCode);
    }

    private void OnTimer()
    {
        _hasTimerFired = true;
        Wake();
    }

    private void Wake()
    {
        if (Interlocked.Increment(ref _wakes) == 1)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Pump(long now)
    {
        while (_completed.TryDequeue(out var exchange))
            HandleCompleted(exchange, now);
        while (_posted.TryDequeue(out var message))
            message(now);
        if (_fatalFailure is not null)
            FailQueues(_fatalFailure); // includes partitions first used after the failure
        if (_isDisposed)
            return;
        while (_scheduled.TryDequeue(out var queue))
            Route(queue, now);
        while (_due.TryPeek(out var queue, out var at) && at <= now)
        {
            _due.Dequeue();
            queue.NextCheckAt = long.MaxValue;
            Route(queue, now);
        }

        if (_transaction?.Failure is { } failure)
            FailAll(failure, now);
        if (now >= _sweepAt)
            Sweep(now);
        // Iterate by index, because rerouting a partition may add to _brokerQueues.
        for (var i = 0; i < _brokerQueues.Count; i++)
            SendReady(_brokerQueues[i], now);
        ArmTimer(now);
    }

    /// <summary>Schedules a partition queue: either on its leader's ready list, or for a later check.</summary>
    private void Route(PartitionBatchQueue queue, long now)
    {
        if (_queues.Add(queue) || _sweepAt == long.MaxValue)
            _sweepAt = Math.Min(_sweepAt, now + _sweepTicks);
        if (queue.IsInBrokerQueue)
            return;
        var (state, nextCheckAt) = queue.GetState(_producerId, now);
        if (state == BatchQueueState.Waiting)
        {
            ScheduleCheck(queue, nextCheckAt);
            return;
        }

        if (state == BatchQueueState.NeedsProducerId)
            _producerId = -1;
        if (!_client.Metadata.View.TryGetLeader(queue.Partition, out var leader))
        {
            _ = _client.Metadata.RefreshAsync();
            ScheduleCheck(queue, now + (2 * _backoffTicks));
            return;
        }

        BrokerQueueOf(leader).Partitions.Enqueue(queue);
        queue.IsInBrokerQueue = true;
    }

    private BrokerSendQueue BrokerQueueOf(BrokerAddress broker)
    {
        foreach (var known in _brokerQueues)
        {
            if (known.Address == broker)
                return known;
        }

        var brokerQueue = new BrokerSendQueue(broker);
        _brokerQueues.Add(brokerQueue);
        return brokerQueue;
    }

    private void ScheduleCheck(PartitionBatchQueue queue, long at)
    {
        if (at >= queue.NextCheckAt)
            return;
        queue.NextCheckAt = at;
        _due.Enqueue(queue, at);
    }

    /// <summary>Sends requests to a broker until no batch is ready or the in-flight limit is reached.</summary>
    private void SendReady(BrokerSendQueue brokerQueue, long now)
    {
        while (brokerQueue.Partitions.Count > 0 && brokerQueue.InFlight < BrokerSendQueue.InFlightMax)
        {
            var transaction = _transaction;
            if (transaction is not null && !TryEnlist(brokerQueue, transaction))
                return;
            if (_producerId < 0)
            {
                RequestProducerId();
                return;
            }

            if (brokerQueue.Connection is not { IsOpen: true })
            {
                Connect(brokerQueue);
                return;
            }

            var exchange = BuildRequest(brokerQueue, now);
            if (exchange.Batches.Count == 0)
            {
                brokerQueue.ReturnExchange(exchange);
                continue;
            }

            brokerQueue.InFlight++;
            if (transaction is not null)
                exchange.SetTransaction(transaction);
            exchange.Send(brokerQueue.Connection, now);
        }
    }

    /// <summary>
    /// Builds a request with one batch per ready partition, round-robin. A partition with more batches goes to the back
    /// of the list.
    /// </summary>
    private ProduceExchange BuildRequest(BrokerSendQueue brokerQueue, long now)
    {
        var exchange = brokerQueue.RentExchange() ?? new ProduceExchange(brokerQueue, _client, this);
        // Check _producerId in each iteration: a partition may use up the id's epochs, and a new id is then needed.
        for (var queues = brokerQueue.Partitions.Count; queues > 0 && !exchange.IsFull && _producerId >= 0; queues--)
        {
            var queue = brokerQueue.Partitions.Dequeue();
            queue.IsInBrokerQueue = false;
            var view = _client.Metadata.View;
            var isLeader = view.TryGetLeader(queue.Partition, out var leader) && leader == brokerQueue.Address;
            if (isLeader && queue.TryTake(_producerId, now, view.Topics[queue.Partition.Topic].Id) is { } batch)
            {
                if (!batch.IsSealed)
                    Seal(batch);
                batch.WriteSequence();
                if (CheckSize(brokerQueue, queue, batch, now))
                    exchange.Add(queue, batch);
            }

            Route(queue, now);
            if (!isLeader)
                Wake(); // this pass may already have served the new leader
        }

        return exchange;
    }

    private void Seal(ProducerBatch batch) => _builders.Return(batch.Seal(_client.Services.Frames));

    /// <summary>
    /// Fails expired batches and reroutes partitions that wait for a broker that is no longer their leader.
    /// </summary>
    private void Sweep(long now)
    {
        var isBusy = false;
        foreach (var queue in _queues)
        {
            queue.HasLeader = _client.Metadata.View.TryGetLeader(queue.Partition, out _);
            if (queue.Expire(now, Report) is { } closed)
                Seal(closed);
            if (queue.IsEmpty)
            {
                queue.MissingSince = null;
                continue;
            }

            isBusy = true;
            CheckThatPartitionExists(queue, now);
        }

        for (var i = 0; i < _brokerQueues.Count; i++)
        {
            if (_brokerQueues[i].IsConnecting)
                Reroute(_brokerQueues[i], now);
        }

        _sweepAt = isBusy ? now + _sweepTicks : long.MaxValue;
    }

    /// <summary>Records for a deleted partition do not wait for their delivery timeout.</summary>
    private void CheckThatPartitionExists(PartitionBatchQueue queue, long now)
    {
        var name = queue.Partition.Topic;
        if (!_client.Metadata.TryGetTopic(name, out var topic))
        {
            if (_missingTopics.Add(name))
                _ = FindMissingTopicAsync(name);
        }
        else if (queue.Partition.Partition < topic.Partitions.Length)
            queue.MissingSince = null;
        else if (_time.GetElapsedTime(queue.MissingSince ??= now, now) >= ClusterMetadata.MissingMax)
            queue.RecordProblem(
                new Problem(
                    ErrorCode.UnknownTopicOrPartition,
                    Detail: $"Topic {name} was deleted, and the new topic of that name has fewer partitions.",
                    Remedy: "Send the records again."
                )
            );
    }

    private void Reroute(BrokerSendQueue brokerQueue, long now)
    {
        _ = _client.Metadata.RefreshAsync();
        for (var queues = brokerQueue.Partitions.Count; queues > 0; queues--)
        {
            var queue = brokerQueue.Partitions.Dequeue();
            queue.IsInBrokerQueue = false;
            Route(queue, now);
        }
    }

    private void ArmTimer(long now)
    {
        var next = _due.TryPeek(out _, out var due) ? Math.Min(due, _sweepAt) : _sweepAt;
        if (_hasTimerFired)
            (_hasTimerFired, _timerDueAt) = (false, long.MaxValue);
        // Keep a timer that is due earlier. Resetting it for each request would cost more than an occasional spurious
        // wake-up.
        if (next >= _timerDueAt || _isDisposed)
            return;
        _timerDueAt = next;

        // Round up: timers count whole milliseconds, and rounding down would fire repeatedly before the deadline.
        var wait = Math.Max(1, Math.Ceiling(_time.GetElapsedTime(now, next).TotalMilliseconds));
        _timer.Change(TimeSpan.FromMilliseconds(wait), Timeout.InfiniteTimeSpan);
    }
}

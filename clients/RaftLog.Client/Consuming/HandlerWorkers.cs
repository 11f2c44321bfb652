using System.Threading.Channels;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Processes records concurrently on a pool of workers. Each worker has a short queue, and processes its records in
/// order. Only one caller may add records. Queued records of a revoked partition are dropped.
/// </summary>
/// <remarks>
/// With <see cref="Ordering.PerPartition"/> a whole batch goes to one worker, so a short queue would block the caller
/// while other workers are idle. In that mode the queues have no record limit, and are bounded by
/// <see cref="QueuedBytes"/> instead.
/// </remarks>
internal sealed class HandlerWorkers<TKey, TValue>
{
    private const int QueueRecordsMax = 8;
    private const long QueuedBytesMax = 64 << 20;

    private readonly Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> _handler;
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _ct;
    private readonly PollTimer _pollTimer;
    private readonly bool _hasUnboundedQueues;
    private readonly Worker[] _pool;
    private readonly Task[] _tasks;
    private readonly AsyncSignal _finished = new();
    private readonly QueuedBytes _queued = new(QueuedBytesMax);
    private Exception? _failure;
    private volatile bool _isAwaited;
    private volatile PartitionFetchState? _mustFinish;
    private int _next;

    /// <param name="handler">The application's record handler.</param>
    /// <param name="options">The ordering guarantee and the number of workers.</param>
    /// <param name="pollTimer">Tracks the progress of the handlers.</param>
    /// <param name="stop">Cancelled when a record fails.</param>
    /// <param name="ct">Passed to the handler.</param>
    internal HandlerWorkers(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler,
        ProcessingOptions options,
        PollTimer pollTimer,
        CancellationTokenSource stop,
        CancellationToken ct
    )
    {
        (_handler, _pollTimer, _stop, _ct) = (handler, pollTimer, stop, ct);
        _hasUnboundedQueues = options.Ordering == Ordering.PerPartition;
        _pool =
        [
            .. Enumerable
                .Range(0, options.MaxConcurrency)
                .Select(_ => new Worker(_hasUnboundedQueues ? int.MaxValue : QueueRecordsMax)),
        ];
        if (_hasUnboundedQueues)
            pollTimer.BlockedTime = BlockedTime;
        _tasks = [.. _pool.Select(worker => Task.Run(() => WorkAsync(worker), CancellationToken.None))];
    }

    /// <summary>Called after a record is processed and its <c>PartitionFetchState</c> is updated.</summary>
    internal Action? OnFinished { get; init; }

    /// <summary>Called when a partition that had too many records waiting can be fetched again.</summary>
    internal required Action OnCapacity { get; init; }

    /// <summary>
    /// True if the application acknowledges records itself. Returning from the handler then does not acknowledge the
    /// record.
    /// </summary>
    internal bool IsExplicit { get; init; }

    /// <summary>Adds a record to its worker's queue. Returns false if there is no room.</summary>
    /// <param name="record">The record.</param>
    /// <param name="fetchState">The partition's fetch state.</param>
    /// <param name="order">
    /// The ordering key. Records with equal keys are processed in order; null for an unordered record.
    /// </param>
    /// <param name="batchBytes">
    /// The batch's memory size, if ordering is per partition and this is the batch's last record; otherwise 0.
    /// </param>
    internal bool TryAdd(
        in ConsumedRecord<TKey, TValue> record,
        PartitionFetchState fetchState,
        int? order,
        long batchBytes
    )
    {
        if (_queued.IsFull)
            return false;
        if (batchBytes > 0)
        {
            // The bytes can be counted now: with per-partition ordering, the worker's queue always accepts the record.
            _queued.Add(batchBytes);
            fetchState.Queued.Add(batchBytes);
        }

        var work = new Work(record, fetchState, batchBytes);
        if (order is { } worker)
            return _pool[(uint)worker % _pool.Length].Queue.Writer.TryWrite(work);
        for (var i = 0; i < _pool.Length; i++)
        {
            _next = (_next + 1) % _pool.Length;
            if (_pool[_next].Queue.Writer.TryWrite(work))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Completes when the next record finishes. Get the task, retry the add, and only then await the task.
    /// </summary>
    internal Task NextFinished()
    {
        // Get the task before setting the flag. Otherwise a worker could clear the flag and signal in between, and the
        // wake-up would be lost.
        var next = _finished.Next;
        _isAwaited = true;

        // A worker finishes its record and then reads _isAwaited. The caller sets _isAwaited and then checks the
        // workers, so at least one of the two threads sees the other's write.
        Interlocked.MemoryBarrier();
        return next;
    }

    /// <summary>Waits until no handler is running for these revoked or lost partitions.</summary>
    internal async Task WaitForHandlersAsync(IReadOnlyCollection<OwnedPartition> partitions)
    {
        // A worker sets Current before it checks IsEnded. So either this loop sees that the worker is busy, or the
        // worker skips the record.
        while (true)
        {
            var finished = NextFinished();
            if (
                !Array.Exists(_pool, worker =>
                    worker.Current is { IsEnded: true } fetchState && partitions.Contains(fetchState.Partition)
                )
            )
                return;
            await finished.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Wakes the workers after a partition is resumed, so that they process the records that were deferred during the
    /// pause.
    /// </summary>
    internal void Wake()
    {
        // A worker with queued records needs no wake-up: it checks for resumed partitions after its next record.
        foreach (var worker in _pool.Where(static worker => worker.Queue.Reader.Count == 0))
            worker.Queue.Writer.TryWrite(default);
    }

    /// <summary>Stops accepting records and waits for the queued records.</summary>
    /// <param name="mustFinish">
    /// A partition whose records are processed even if it is paused, because the application may seek past them next.
    /// </param>
    internal Task DrainAsync(PartitionFetchState? mustFinish = null)
    {
        _mustFinish = mustFinish;
        if (mustFinish is not null)
            Wake();
        foreach (var worker in _pool)
            worker.Queue.Writer.TryComplete();
        return Task.WhenAll(_tasks);
    }

    /// <summary>Waits for the running handlers and starts no more.</summary>
    /// <returns>The first handler exception, or null.</returns>
    internal async Task<Exception?> EndAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await DrainAsync().ConfigureAwait(false);
        _pollTimer.BlockedTime = null;
        return _failure;
    }

    /// <summary>
    /// Returns the age of the oldest running handler that has a backlog. Only per-partition ordering needs this value.
    /// In the other modes a full worker queue blocks the read loop, which <c>PollTimer</c> detects.
    /// </summary>
    private TimeSpan BlockedTime() =>
        _pool.Max(worker =>
            worker.Current is { } fetchState
            && (worker.Queue.Reader.Count > QueueRecordsMax || fetchState.Queued.IsFull)
                ? _pollTimer.Time.GetElapsedTime(worker.BeganAt)
                : TimeSpan.Zero
        );

    private async Task WorkAsync(Worker worker)
    {
        while (await worker.Queue.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            while (TryTake(worker, out var work))
            {
                if (_hasUnboundedQueues)
                    worker.BeganAt = _pollTimer.Time.GetTimestamp();
                worker.Begin(work.FetchState);
                if (!work.FetchState.IsEnded && !_stop.IsCancellationRequested)
                    await HandleAsync(work).ConfigureAwait(false);
                worker.End();
                _pollTimer.RecordProgress();
                SignalFinished();
            }
        }
    }

    /// <summary>
    /// Takes the worker's next record. Records of paused partitions are deferred, so that the other partitions
    /// continue.
    /// </summary>
    private bool TryTake(Worker worker, out Work work)
    {
        while (!worker.TryTakeResumed(_mustFinish, out work))
        {
            if (!worker.Queue.Reader.TryRead(out work))
                return false;
            if (work.BatchBytes > 0)
                Release(work);
            if (work.FetchState is not null && !worker.TryDeferPaused(work))
                break;
            SignalFinished(); // The worker's queue has room again.
        }

        return true;
    }

    private void SignalFinished()
    {
        if (!_isAwaited)
            return;
        _isAwaited = false;
        _finished.Set();
    }

    private void Release(in Work work)
    {
        if (_queued.Remove(work.BatchBytes))
            _finished.Set();
        if (work.FetchState.Queued.Remove(work.BatchBytes))
            OnCapacity();
    }

    private async ValueTask HandleAsync(Work work)
    {
        try
        {
            await _handler(work.Record, _ct).ConfigureAwait(false);
            if (!IsExplicit)
                work.FetchState.Finish(work.Record.Offset);
            OnFinished?.Invoke();
        }
        catch (OperationCanceledException) when (work.FetchState.IsEnded)
        {
            // The partition was revoked during a retry backoff. Its next owner receives the record.
        }
        catch (Exception e)
        {
            // Error boundary: RunAsync rethrows the exception, and the record is redelivered.
            Interlocked.CompareExchange(ref _failure, e, null);
            await _stop.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A record in a worker's queue. The default value holds no record and only wakes the worker.</summary>
    private readonly record struct Work(
        ConsumedRecord<TKey, TValue> Record,
        PartitionFetchState FetchState,
        long BatchBytes
    );

    private sealed class Worker(int capacity)
    {
        private readonly Dictionary<PartitionFetchState, Queue<Work>> _paused = [];
        private PartitionFetchState? _current;

        internal Channel<Work> Queue { get; } =
            Channel.CreateBounded<Work>(new BoundedChannelOptions(capacity) { SingleReader = true });

        internal PartitionFetchState? Current => Volatile.Read(ref _current);

        /// <summary>
        /// The timestamp at which the handler started on the current record. Used only with per-partition ordering. Set
        /// before <see cref="Begin"/>.
        /// </summary>
        internal long BeganAt { get; set; }

        /// <summary>
        /// Defers a record if its partition is paused, or if earlier records of that partition are still deferred.
        /// </summary>
        internal bool TryDeferPaused(in Work work)
        {
            if (_paused.Count == 0 || !_paused.TryGetValue(work.FetchState, out var queue))
            {
                if (!work.FetchState.Partition.IsPaused)
                    return false;
                _paused[work.FetchState] = queue = new Queue<Work>();
            }

            queue.Enqueue(work);
            return true;
        }

        internal bool TryTakeResumed(PartitionFetchState? mustFinish, out Work work)
        {
            work = default;
            if (_paused.Count == 0)
                return false;
            foreach (var (fetchState, queue) in _paused)
            {
                if (fetchState.Partition.IsPaused && !fetchState.IsEnded && fetchState != mustFinish)
                    continue;
                work = queue.Dequeue();
                if (queue.Count == 0)
                    _paused.Remove(fetchState);
                return true;
            }

            return false;
        }

        internal void Begin(PartitionFetchState fetchState) => Interlocked.Exchange(ref _current, fetchState);

        internal void End() => Interlocked.Exchange(ref _current, null);
    }
}

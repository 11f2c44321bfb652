using RaftLog.Client.Consuming.Scheduling;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Runs the handler of <c>RunAsync</c> on the thread pool, for the records that a <see cref="RecordScheduler"/>
/// starts. Thread-safe.
/// </summary>
/// <param name="flow">The consumer's flow.</param>
/// <param name="handler">Processes a record. Without an exception, the record is finished.</param>
/// <param name="options">The ordering, the number of workers and the drain timeout.</param>
/// <param name="stop">Cancelled when a record fails.</param>
/// <param name="abort">Once cancelled, no record starts, even in a drain.</param>
internal sealed class HandlerWorkers<TKey, TValue>(
    ConsumerFlow flow,
    Func<ConsumedRecord<TKey, TValue>, IRetryWaiter, ValueTask> handler,
    ProcessingOptions options,
    CancellationTokenSource stop,
    CancellationToken abort
) : IRecordQueues
{
    /// <summary>The estimated memory of a queued record, without its key, value and headers.</summary>
    private const int RecordOverheadBytes = 256;

    /// <summary>A worker whose handler never awaits gives its thread to the pool's other work this often.</summary>
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly RecordScheduler _scheduler = new(options.MaxConcurrency);
    private readonly Dictionary<PartitionFetchState, RecordQueue> _queues = [];
    private readonly TimeProvider _time = flow.PollTimer.Time;

    /// <summary>Workers run in the context of <c>RunAsync</c>, whichever thread starts them.</summary>
    private readonly ExecutionContext? _context = ExecutionContext.Capture();

    /// <summary>A single worker promises the order of the whole partition, also across retries.</summary>
    private readonly Ordering _ordering = options.MaxConcurrency == 1 ? Ordering.PerPartition : options.Ordering;
    private long _partitionKeys;

    /// <summary>The ratio of queued to fetched bytes in the last batch. Used only by the read loop.</summary>
    private double _expansion = 1;
    private bool _isStopping;
    private Exception? _failure;

    /// <summary>Called after a record is processed and its <c>PartitionFetchState</c> is updated.</summary>
    internal Action? OnFinished { get; init; }

    /// <inheritdoc cref="RecordScheduler.IsBackpressured"/>
    internal Func<bool>? IsBackpressured { get; init; }

    /// <summary>The first exception of the handler; null for none.</summary>
    internal Exception? Failure => Volatile.Read(ref _failure);

    public int FetchBytesMax => Math.Max(1, (int)(_scheduler.QueueBytesMax / 8 / _expansion));

    /// <summary>Queues the first records of a batch, as far as their partition has room.</summary>
    /// <returns>The number of queued records.</returns>
    internal int Add(
        in ReadyBatch batch,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        IReadOnlyList<RecordSummary> summaries,
        int count
    )
    {
        var (fetchState, bytes) = (
            batch.FetchState,
            summaries.Sum(static each => (long)each.Bytes + RecordOverheadBytes)
        );
        _expansion = Math.Max(1, (double)bytes / batch.Batch.Bytes.Length);
        Action wake = flow.Wake;
        lock (_gate)
        {
            if (_isStopping || fetchState.IsEnded || fetchState.Partition.IsPaused)
                return 0;
            _scheduler.Partitions = flow.Owned.Count;
            var (queue, added) = (QueueOf(fetchState), 0);
            while (added < count && _scheduler.Accepts(queue) && fetchState.TryBegin(records[added].Offset, wake))
            {
                var key = _ordering switch
                {
                    Ordering.PerKey => summaries[added].KeyHash,
                    Ordering.PerPartition => queue.PartitionKey,
                    _ => (long?)null,
                };
                _scheduler.Add(new Job(this, queue, records[added], key, summaries[added].Bytes + RecordOverheadBytes));
                added++;
            }

            Publish(queue);
            StartWorkers();
            return added;
        }
    }

    public void Refresh()
    {
        lock (_gate)
        {
            _scheduler.Partitions = flow.Owned.Count;
            foreach (var queue in _queues.Values)
            {
                queue.IsPaused = queue.FetchState.Partition.IsPaused && !queue.MustFinish;
                if (!flow.MayProcess(queue.FetchState) || queue is { IsPaused: true, IsClosed: true })
                    _scheduler.Drop(queue);
                Publish(queue);
            }

            StartWorkers();
        }
    }

    public long SeekTarget(PartitionFetchState fetchState, long offset)
    {
        lock (_gate)
        {
            return
                _queues.TryGetValue(fetchState, out var queue)
                && offset <= queue.HighestStarted + 1
                && queue.Records.FirstOrDefault(static r => r.State != RecordState.Running) is { } queued
                ? Math.Min(queued.Offset, offset)
                : offset;
        }
    }

    /// <summary>Returns the time for which a running handler has held up a backlog.</summary>
    internal TimeSpan BlockedTime()
    {
        lock (_gate)
            return _scheduler.BlockedSince() is { } since ? _time.GetElapsedTime(since) : TimeSpan.Zero;
    }

    /// <summary>
    /// Finishes the records below the highest started offset of partitions that are revoked, and waits for their
    /// handlers. After the drain timeout, no further record starts.
    /// </summary>
    internal Task DrainAsync(IReadOnlyCollection<OwnedPartition> partitions) =>
        DrainAsync(queue => partitions.Contains(queue.FetchState.Partition));

    /// <summary>Drains all partitions, and accepts no more records.</summary>
    internal Task StopAsync()
    {
        lock (_gate)
            _isStopping = true;
        return DrainAsync(static _ => true);
    }

    /// <summary>
    /// Processes all queued records of one partition, even if it is paused, because the application may seek past them
    /// next. Drains the other partitions.
    /// </summary>
    internal Task FinishAsync(PartitionFetchState fetchState)
    {
        lock (_gate)
        {
            var queue = QueueOf(fetchState);
            queue.MustFinish = true;
            return Task.WhenAll(DrainAsync(other => other != queue), queue.EmptiedAsync());
        }
    }

    private async Task DrainAsync(Func<RecordQueue, bool> selects)
    {
        RecordQueue[] queues;
        Task emptied;
        lock (_gate)
        {
            queues = [.. _queues.Values.Where(selects)];
            Array.ForEach(queues, _scheduler.Drain);
            Refresh();
            emptied = Task.WhenAll(queues.Select(static queue => queue.EmptiedAsync()));
        }

        // The coordinator removes a member that keeps its partitions for the whole rebalance timeout.
        var timeout = TimeSpan.FromTicks(
            Math.Min(options.DrainTimeout.Ticks, flow.Settings.Group.RebalanceTimeout.Ticks / 2)
        );
        await emptied.WaitAsync(timeout, _time, abort).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (emptied.IsCompleted)
            return;
        lock (_gate)
        {
            foreach (var queue in queues)
            {
                var queued = queue.Records.Count - queue.Running;
                if (queued > 0 && !abort.IsCancellationRequested)
                    ConsumerLog.DrainTimedOut(flow.Log, flow.Offsets.GroupId, queue.Name, timeout, queued);
                _scheduler.Drop(queue);
                Publish(queue);
            }
        }

        await emptied.ConfigureAwait(false);
    }

    private RecordQueue QueueOf(PartitionFetchState fetchState)
    {
        if (_queues.TryGetValue(fetchState, out var queue))
            return queue;

        // After a seek, the new queue must not overlap with a running record of the old queue.
        var earlier = _queues.Values.FirstOrDefault(other => other.FetchState.Partition == fetchState.Partition);
        Refresh();
        return _queues[fetchState] = new RecordQueue(fetchState, earlier?.PartitionKey ?? ++_partitionKeys);
    }

    /// <summary>Tells the fetcher and a waiting drain about a change in a queue.</summary>
    private void Publish(RecordQueue queue)
    {
        var (fetchState, isFull) = (queue.FetchState, !_scheduler.NeedsRecords(queue));
        if (fetchState.IsQueueFull != isFull)
        {
            fetchState.IsQueueFull = isFull;
            if (!isFull)
                flow.Wake();
        }

        if (!queue.IsEmpty)
            return;
        queue.SignalEmptied();
        if (fetchState.IsEnded)
            _queues.Remove(fetchState);
    }

    /// <summary>Gives each free worker a record.</summary>
    /// <param name="keepsOne">True to return the first new record, for the calling worker.</param>
    private Job? StartWorkers(bool keepsOne = false)
    {
        Job? kept = null;
        _scheduler.IsBackpressured = IsBackpressured?.Invoke() == true;
        for (var now = _time.GetTimestamp(); _scheduler.TryStart(now, out var record); )
        {
            var job = (Job)record;
            if (job.Retry is { } retry)
                retry.SetResult();
            else if (keepsOne && kept is null)
                kept = job;
            else
                ThreadPool.UnsafeQueueUserWorkItem(job, preferLocal: false);
        }

        return kept;
    }

    private async Task WorkAsync(Job first)
    {
        var sliceStart = first.StartedAt;
        for (var job = first; job is not null; )
        {
            var isProcessed = await TryHandleAsync(job).ConfigureAwait(false);
            flow.PollTimer.RecordProgress();
            lock (_gate)
            {
                // The record was dropped while it waited for a retry, so this loop no longer counts as a worker.
                if (job.State == RecordState.Removed)
                    return;
                if (isProcessed)
                    _scheduler.Finish(job);
                else
                    _scheduler.Abandon(job);
                Publish((RecordQueue)job.Queue);
                job = StartWorkers(keepsOne: true);
            }

            if (job is not null && _time.GetElapsedTime(sliceStart, job.StartedAt) > TimeSlice)
            {
                sliceStart = job.StartedAt;
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
    }

    private async ValueTask<bool> TryHandleAsync(Job job)
    {
        var fetchState = ((RecordQueue)job.Queue).FetchState;
        if (abort.IsCancellationRequested || !flow.MayProcess(fetchState))
            return false;
        try
        {
            await handler(job.Record, job).ConfigureAwait(false);
            if (flow.Settings.AckMode != AckMode.Explicit)
                fetchState.Finish(job.Offset);
            OnFinished?.Invoke();
            return true;
        }
        catch (OperationCanceledException) when (fetchState.IsEnded || job.IsLeftToNextOwner)
        {
            return false;
        }
        catch (Exception e)
        {
            // Error boundary: RunAsync rethrows the exception, and the record is redelivered.
            Interlocked.CompareExchange(ref _failure, e, null);
            await stop.CancelAsync().ConfigureAwait(false);
            return false;
        }
    }

    private async Task WaitForRetryAsync(Job job, TimeSpan backoff, bool isStalled)
    {
        var retry = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            job.Retry = retry;
            if (_scheduler.TrySuspend(job, isStalled))
                StartWorkers();
            else
                job.OnDropped();
        }

        await AsyncSignal.WaitAsync(retry.Task, backoff, _time).ConfigureAwait(false);
        lock (_gate)
        {
            _scheduler.Resume(job);
            StartWorkers();
        }

        await retry.Task.ConfigureAwait(false);
    }

    /// <param name="fetchState">The partition between two seeks.</param>
    /// <param name="partitionKey">The ordering key with <see cref="Ordering.PerPartition"/>.</param>
    private sealed class RecordQueue(PartitionFetchState fetchState, long partitionKey) : PartitionQueue
    {
        private TaskCompletionSource? _emptied;

        internal PartitionFetchState FetchState => fetchState;

        internal TopicPartition Name => fetchState.Partition.Id.Name;

        internal long PartitionKey => partitionKey;

        internal bool MustFinish { get; set; }

        internal Task EmptiedAsync() =>
            IsEmpty ? Task.CompletedTask : (_emptied ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        internal void SignalEmptied()
        {
            _emptied?.SetResult();
            _emptied = null;
        }
    }

    private sealed class Job(
        HandlerWorkers<TKey, TValue> workers,
        RecordQueue queue,
        ConsumedRecord<TKey, TValue> record,
        long? key,
        int bytes
    ) : ScheduledRecord(queue, record.Offset, key, bytes), IRetryWaiter, IThreadPoolWorkItem
    {
        internal ConsumedRecord<TKey, TValue> Record => record;

        /// <summary>Completes when the record has a worker again; null before its first failure.</summary>
        internal TaskCompletionSource? Retry { get; set; }

        internal bool IsLeftToNextOwner => Retry is { Task.IsCanceled: true };

        public Task WaitAsync(TimeSpan backoff, bool isStalled) => workers.WaitForRetryAsync(this, backoff, isStalled);

        public void Execute()
        {
            if (workers._context is { } context)
                ExecutionContext.Run(context, static job => ((Job)job!).Work(), this); // The state is this job.
            else
                Work();
        }

        internal override void OnDropped() => Retry?.SetCanceled();

        private void Work() => _ = workers.WorkAsync(this);
    }
}

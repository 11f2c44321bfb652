namespace RaftLog.Storage.Node;

/// <summary>Work that may block on the disk: a cold read, a roll, a delete.</summary>
public interface IIoJob
{
    /// <summary>Does the work on an I/O thread and posts the result to the requester. Must not throw.</summary>
    void Run();
}

/// <summary>Runs blocking work off the caller's thread.</summary>
public interface IIoScheduler
{
    /// <summary>Queues <paramref name="job"/>. Never blocks, and does not allocate after warm-up.</summary>
    /// <returns>
    /// False if the queue is full or the scheduler has stopped. The caller then returns a retriable error to its
    /// client.
    /// </returns>
    bool TryRun(IIoJob job);
}

/// <summary>Runs each job at once on the caller's thread, for tests and the simulator.</summary>
public sealed class InlineIoScheduler : IIoScheduler
{
    /// <inheritdoc/>
    public bool TryRun(IIoJob job)
    {
        ArgumentNullException.ThrowIfNull(job);
        job.Run();
        return true;
    }
}

/// <summary>Wraps a delegate as a job, for infrequent work.</summary>
public sealed class DelegateIoJob(Action action) : IIoJob
{
    /// <inheritdoc/>
    public void Run() => action();
}

/// <summary>
/// A small thread pool for blocking reads and deletes. It is separate from the flusher threads, so that neither delays
/// the other.
/// </summary>
public sealed class IoWorkers : IIoScheduler, IDisposable
{
    /// <summary>The default number of threads.</summary>
    public const int DefaultThreads = 4;

    private readonly Lock _gate = new();
    private readonly Queue<IIoJob> _queue = new();
    private readonly WorkerThread<IIoJob>[] _workers;

    /// <summary>
    /// Idle threads, woken in LIFO order for warm CPU caches. The queue is empty while any thread is idle.
    /// </summary>
    private readonly Stack<WorkerThread<IIoJob>> _idle = new();
    private readonly int _queueMax;
    private readonly Action<IIoJob, Exception>? _onEscapedException;
    private bool _stopping;

    /// <summary>Starts the threads.</summary>
    /// <param name="threads">The number of threads; at least 1.</param>
    /// <param name="queueMax">The maximum number of queued jobs. Further jobs are rejected.</param>
    /// <param name="onEscapedException">Called on the worker thread when a job throws; must not throw.</param>
    public IoWorkers(
        int threads = DefaultThreads,
        int queueMax = 4096,
        Action<IIoJob, Exception>? onEscapedException = null
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threads, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(queueMax, 1);
        (_queueMax, _onEscapedException) = (queueMax, onEscapedException);
        _workers = new WorkerThread<IIoJob>[threads];
        for (var i = 0; i < threads; i++)
        {
            _workers[i] = new WorkerThread<IIoJob>(Work, $"raftlog-io-{i}");
            _workers[i].Start();
        }
    }

    /// <summary>The number of jobs that are waiting for a thread.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
                return _queue.Count;
        }
    }

    /// <inheritdoc/>
    public bool TryRun(IIoJob job)
    {
        ArgumentNullException.ThrowIfNull(job);
        WorkerThread<IIoJob>? idle;
        lock (_gate)
        {
            if (_stopping)
                return false;
            if (!_idle.TryPop(out idle))
            {
                if (_queue.Count >= _queueMax)
                    return false;
                _queue.Enqueue(job);
                return true;
            }
        }

        idle.Wake(job);
        return true;
    }

    /// <summary>
    /// Runs the queued jobs and stops the threads. Later jobs are rejected. Must not be called on a worker thread.
    /// </summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping = true;
            while (_idle.TryPop(out var idle))
                idle.Wake(null);
        }

        foreach (var worker in _workers)
            worker.Dispose();
    }

    private void Work(WorkerThread<IIoJob> worker)
    {
        while (Take(worker) is { } job)
        {
            try
            {
                job.Run();
            }
            catch (Exception e)
            {
                // Catch every exception here, so that a job that throws does not end the worker thread.
                _onEscapedException?.Invoke(job, e);
            }
        }
    }

    /// <summary>Waits for the next job. Returns null when the thread should exit.</summary>
    private IIoJob? Take(WorkerThread<IIoJob> worker)
    {
        lock (_gate)
        {
            if (_queue.TryDequeue(out var job))
                return job;
            if (_stopping)
                return null;
            _idle.Push(worker);
        }

        return worker.Wait();
    }
}

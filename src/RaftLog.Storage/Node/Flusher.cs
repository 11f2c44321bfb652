namespace RaftLog.Storage.Node;

/// <summary>
/// Flushes dirty logs and the state journal on dedicated threads. Group commit needs no timer, because new writes
/// accumulate during the previous fsync. <c>LogWriteScheduler</c> decides which appends come here.
/// </summary>
/// <remarks>
/// Each thread runs one flush at a time. Urgent flushes go first, and background flushes are limited to a few threads.
/// Large flushes wait in arrival order for room in the <see cref="Window"/>, and small flushes overtake them.
/// Each flushable is queued at most once, so the number of open replicas bounds the queue. There are more threads than
/// CPUs, because these threads are cheap and a disk serves several fsyncs in parallel.
/// Invariant: while a thread is idle, the queues hold only background or large flushes that have reached their
/// limit, and a busy thread will pick those up. New work is therefore handed directly to the most recently idle thread,
/// outside the lock, so that the woken thread does not contend for the lock.
/// </remarks>
public sealed class Flusher : IFlushScheduler, IDisposable
{
    private readonly Lock _gate = new();
    private readonly Queue<IFlushable> _urgent = new();
    private readonly Queue<IFlushable> _ordinary = new();
    private readonly Queue<IFlushable> _large = new();
    private readonly Queue<IFlushable> _background = new();
    private readonly Dictionary<IFlushable, FlushState> _states = new(ReferenceEqualityComparer.Instance);
    private readonly WorkerThread<IFlushable>[] _workers;
    private readonly Stack<WorkerThread<IFlushable>> _idle = new();
    private readonly IFlushObserver? _observer;
    private int _inBackground;
    private bool _stopping;

    /// <summary>Starts the threads.</summary>
    /// <param name="threads">The number of threads; at least 1.</param>
    /// <param name="observer">Receives exceptions that escape from a flush.</param>
    public Flusher(int threads = 8, IFlushObserver? observer = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threads, 1);
        _observer = observer;
        _workers = new WorkerThread<IFlushable>[threads];
        for (var i = 0; i < _workers.Length; i++)
        {
            _workers[i] = new WorkerThread<IFlushable>(Work, $"raftlog-flusher-{i}");
            _workers[i].Start();
        }
    }

    private enum FlushState : byte
    {
        Queued,
        Running,
        RunningAndDirty,
    }

    /// <summary>The number of flushables that are waiting for a thread.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
                return _urgent.Count + _ordinary.Count + _large.Count + _background.Count;
        }
    }

    /// <summary>Limits the large flushes in progress; null for no limit.</summary>
    public FlushWindow? Window { get; init; }

    /// <inheritdoc/>
    public long FlushBytesMax => Window?.FlushBytesMax ?? IFlushScheduler.FlushBytesLimit;

    /// <inheritdoc/>
    /// <remarks>After <see cref="Dispose"/> this does nothing, because no thread is waiting for a flush.</remarks>
    public void Schedule(IFlushable flushable)
    {
        ArgumentNullException.ThrowIfNull(flushable);
        WorkerThread<IFlushable> idle;
        IFlushable? next;
        lock (_gate)
        {
            if (_states.TryGetValue(flushable, out var state))
            {
                if (state == FlushState.Running)
                    _states[flushable] = FlushState.RunningAndDirty;
                return;
            }

            if (_stopping)
                return;
            Enqueue(flushable);
            if (_idle.Count == 0 || (next = BeginNext()) is null)
                return;
            idle = _idle.Pop();
        }

        idle.Wake(next);
    }

    /// <summary>
    /// Drains the queues, including repeated flushes, and stops the threads. Writers must have stopped, or the drain
    /// lasts as long as they keep writing. Must not be called on a flusher thread.
    /// </summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping = true;
            EndIdleWhenDrained();
        }

        foreach (var worker in _workers)
            worker.Dispose();
    }

    private int BackgroundThreadsMax => Math.Max(2, _workers.Length / 4);

    private void Work(WorkerThread<IFlushable> worker)
    {
        while (Take(worker) is { } flushable)
        {
            var again = FlushOne(flushable);
            lock (_gate)
            {
                if (flushable.Priority == FlushPriority.Background)
                    _inBackground--;
                Window?.Leave(flushable);

                // A requeued flushable needs no wake-up, because this thread takes the next flushable immediately.
                _states.Remove(flushable, out var state);
                if (again || state == FlushState.RunningAndDirty)
                    Enqueue(flushable);
            }
        }
    }

    private void WakeIdle()
    {
        while (_idle.Count > 0 && BeginNext() is { } next)
            _idle.Pop().Wake(next);
    }

    private bool FlushOne(IFlushable flushable)
    {
        try
        {
            return flushable.Flush();
        }
        catch (Exception e)
        {
            // Catch every exception here, so that one failing flush does not stop the thread and the other flushes.
            _observer?.OnEscapedException(flushable, e);
            return false;
        }
    }

    /// <summary>Waits for the next flushable. Returns null when the thread should exit.</summary>
    private IFlushable? Take(WorkerThread<IFlushable> worker)
    {
        lock (_gate)
        {
            if (BeginNext() is { } flushable)
            {
                // One large flush may have left room for several.
                WakeIdle();
                return flushable;
            }

            _idle.Push(worker);
            EndIdleWhenDrained();
        }

        return worker.Wait();
    }

    /// <summary>
    /// Stops the idle threads once no flush is queued or running, because a running flush may requeue itself.
    /// </summary>
    private void EndIdleWhenDrained()
    {
        if (!_stopping || _states.Count > 0)
            return;
        while (_idle.TryPop(out var idle))
            idle.Wake(null);
    }

    private void Enqueue(IFlushable flushable)
    {
        _states[flushable] = FlushState.Queued;
        var queue = flushable.Priority switch
        {
            FlushPriority.Urgent => _urgent,
            FlushPriority.Background => _background,
            _ => _ordinary,
        };
        queue.Enqueue(flushable);
    }

    /// <summary>Dequeues the next flushable and marks it as running. Returns null if none may start.</summary>
    private IFlushable? BeginNext()
    {
        if (!_urgent.TryDequeue(out var next) && (next = NextOrdinary()) is null)
        {
            if (_inBackground == BackgroundThreadsMax || !_background.TryDequeue(out next))
                return null;
            _inBackground++;
        }

        _states[next] = FlushState.Running;
        return next;
    }

    private IFlushable? NextOrdinary()
    {
        if (Window is { HasRoom: true } && _large.TryDequeue(out var next))
        {
            Window.Enter(next, hasWaited: true);
            return next;
        }

        while (_ordinary.TryDequeue(out next))
        {
            if (Window is null || next.BacklogBytes < FlushWindow.LargeBytesMin)
                return next;
            if (Window.HasRoom)
            {
                Window.Enter(next, hasWaited: false);
                return next;
            }

            _large.Enqueue(next);
        }

        return null;
    }
}

using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Flushes what is dirty on threads of its own: group commit without a timer, because the next writes gather while the previous
/// ones are being synced. The flush policy lives in this type alone.
/// </summary>
/// <remarks>
/// Policy now: parallel fdatasyncs, one flushable per thread, urgent ones first, and few threads for those that nobody waits for. While the disk
/// is shared out (<see cref="DiskTurns"/>), those with a backlog have one thread, in turn.
/// Each flushable is in the queue at most once, so the queue is bounded by the number of open replicas. A thread is cheap here and the disk serves
/// several syncs at once, hence more threads than processors.
/// Invariant: while a thread idles, nothing is queued, or only what is held to fewer threads, and then a thread at work comes for that. So what is
/// scheduled then is handed to the thread that idled last, outside the lock: it wakes with its work in hand, and need not ask the one who woke
/// it for the lock.
/// </remarks>
public sealed class Flusher : IFlushScheduler, IDisposable
{
    private const int BackgroundThreadsMax = 2;

    /// <summary>A flush that lasts longer does something else, such as deleting a large file: the next backlog need not wait for that.</summary>
    internal static readonly TimeSpan BacklogPatience = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Queue<IFlushable> _urgent = new();
    private readonly Queue<IFlushable> _ordinary = new();
    private readonly Queue<IFlushable> _backlogged = new();
    private readonly Queue<IFlushable> _background = new();
    private readonly Dictionary<IFlushable, FlushState> _states = new(ReferenceEqualityComparer.Instance);
    private readonly WorkerThread<IFlushable>[] _workers;
    private readonly Stack<WorkerThread<IFlushable>> _idle = new();
    private readonly IFlushObserver? _observer;
    private readonly WritePace _pace;
    private IFlushable? _inTurn;
    private TimeSpan _turnBegan;
    private int _inBackground;
    private bool _stopping;

    /// <summary>Starts the threads.</summary>
    /// <param name="threads">How many; 0 for min(8, max(2, 4 per processor)).</param>
    /// <param name="observer">Errors.</param>
    public Flusher(int threads = 0, IFlushObserver? observer = null)
        : this(threads, observer, static () => Environment.TickCount64, new DirtyPages())
    {
    }

    internal Flusher(int threads, IFlushObserver? observer, Func<long> clock, DirtyPages pages)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(threads);
        _observer = observer;
        _workers = new WorkerThread<IFlushable>[threads > 0 ? threads : Math.Min(8, Math.Max(2, Environment.ProcessorCount * 4))];
        _pace = new WritePace(pages, clock, _workers.Length);
        for (var i = 0; i < _workers.Length; i++)
        {
            var number = i;
            _workers[i] = new WorkerThread<IFlushable>(worker => Work(worker, number), $"raftlog-flusher-{i}");
            _workers[i].Start();
        }
    }

    private enum FlushState : byte
    {
        Queued,
        Running,
        RunningAndDirty,
    }

    /// <summary>How many flushables are due and not being flushed yet.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate) return _urgent.Count + _ordinary.Count + _backlogged.Count + _background.Count;
        }
    }

    /// <inheritdoc/>
    public DiskTurns? Turns { get; init; }

    /// <inheritdoc/>
    public bool TakesSmallWritesAtOnce => _pace.IsFast();

    /// <inheritdoc/>
    public void SmallWriteTook(TimeSpan time) => _pace.Took(time);

    /// <inheritdoc/>
    /// <remarks>After <see cref="Dispose"/> it does nothing, because no thread waits for a flush any more.</remarks>
    public void Schedule(IFlushable flushable)
    {
        ArgumentNullException.ThrowIfNull(flushable);
        WorkerThread<IFlushable> idle;
        IFlushable? next;
        lock (_gate)
        {
            if (_states.TryGetValue(flushable, out var state))
            {
                if (state == FlushState.Running) _states[flushable] = FlushState.RunningAndDirty;
                return;
            }

            if (_stopping) return;
            Enqueue(flushable);
            if (_idle.Count == 0 || (next = BeginNext()) is null) return;
            idle = _idle.Pop();
        }

        idle.Wake(next);
    }

    /// <summary>
    /// Flushes all that is due, also what becomes due by that, and ends the threads. The owners have stopped writing; otherwise the
    /// drain lasts as long as they go on. Called once the threads' callers are gone, and never from a flusher thread.
    /// </summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping = true;
            EndIdleWhenDrained();
        }

        foreach (var worker in _workers) worker.Dispose();
    }

    private void Work(WorkerThread<IFlushable> worker, int number)
    {
        while (Take(worker) is { } flushable)
        {
            _pace.Begins(number);
            var again = FlushOne(flushable);
            _pace.Ends(number);
            lock (_gate)
            {
                // No thread is woken for it, because this one takes the next flushable at once.
                var dirty = _states[flushable] == FlushState.RunningAndDirty;
                _states.Remove(flushable);
                if (flushable.Priority == FlushPriority.Background) _inBackground--;
                if (flushable == _inTurn) _inTurn = null;
                if (again || dirty) Enqueue(flushable);
            }
        }
    }

    private bool FlushOne(IFlushable flushable)
    {
        try
        {
            return flushable.Flush();
        }
        catch (Exception e)
        {
            // The seam of this thread: whatever one flushable does, the others go on being flushed.
            _observer?.OnEscapedException(flushable, e);
            return false;
        }
    }

    /// <summary>What to flush next, once there is something; null when the thread is to end.</summary>
    private IFlushable? Take(WorkerThread<IFlushable> worker)
    {
        lock (_gate)
        {
            if (BeginNext() is { } flushable)
            {
                // Seldom: backlogs that took turns need not any more.
                while (_idle.Count > 0 && BeginNext() is { } other) _idle.Pop().Wake(other);
                return flushable;
            }

            _idle.Push(worker);
            EndIdleWhenDrained();
        }

        return worker.Wait();
    }

    /// <summary>One still running may become due again, so a drain ends only when none is.</summary>
    private void EndIdleWhenDrained()
    {
        if (!_stopping || _states.Count > 0) return;
        while (_idle.TryPop(out var idle)) idle.Wake(null);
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

    /// <summary>Takes what a free thread should flush now; null when nothing may begin.</summary>
    private IFlushable? BeginNext()
    {
        if (!_urgent.TryDequeue(out var next) && (next = NextOrdinary()) is null)
        {
            if (_inBackground == BackgroundThreadsMax || !_background.TryDequeue(out next)) return null;
            _inBackground++;
        }

        _states[next] = FlushState.Running;
        return next;
    }

    private IFlushable? NextOrdinary()
    {
        if (Turns is null) return _ordinary.TryDequeue(out var any) ? any : null;
        if (_ordinary.Count + _backlogged.Count == 0) return null;
        var sliceBytes = Turns.SliceBytes;
        while (true)
        {
            if (_backlogged.Count > 0 && (_inTurn is null || Turns.Now - _turnBegan >= BacklogPatience))
            {
                _turnBegan = Turns.Now;
                return _inTurn = _backlogged.Dequeue();
            }

            if (!_ordinary.TryDequeue(out var next)) break;
            if (next.BacklogBytes < sliceBytes) return next;
            _backlogged.Enqueue(next);
        }

        return sliceBytes == long.MaxValue && _backlogged.TryDequeue(out var released) ? released : null;
    }
}

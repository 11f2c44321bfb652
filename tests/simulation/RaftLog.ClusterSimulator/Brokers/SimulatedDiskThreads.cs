using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Server.Cluster.Node;
using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>Runs each flush and I/O job as an event, so jobs finish in any order.</summary>
internal sealed class SimulatedDiskThreads(SimulatedProcess process, Func<TimeSpan> nextLatency)
    : IDiskThreads,
        IFlushScheduler,
        IIoScheduler
{
    private readonly LinkedList<Action> _queued = [];
    private readonly HashSet<IFlushable> _dirty = new(ReferenceEqualityComparer.Instance);
    private bool _isDrained;

    public IFlushScheduler Flusher => this;

    public IFlushScheduler ProbeFlusher => this;

    public IIoScheduler Io => this;

    /// <summary>Inline, because some jobs block until a pump has run, and no other thread could run it.</summary>
    public IIoScheduler Truncations { get; } = new InlineIoScheduler();

    public int OpenersMax => 0;

    public long FlushBytesMax => IFlushScheduler.FlushBytesLimit;

    public void Schedule(IFlushable flushable)
    {
        if (_dirty.Add(flushable))
            TryQueue(() => Flush(flushable));
    }

    public bool TryRun(IIoJob job) => TryQueue(job.Run);

    public void Drain()
    {
        while (_queued.First is { } next)
            Run(next);
        _isDrained = true;
    }

    public void Dispose() => Drain();

    private bool TryQueue(Action job)
    {
        if (_isDrained)
            return false;
        var queued = _queued.AddLast(job);
        process.After(nextLatency(), () => Run(queued));
        return true;
    }

    private void Run(LinkedListNode<Action> job)
    {
        if (job.List is null)
            return;
        _queued.Remove(job);
        job.Value();
    }

    private void Flush(IFlushable flushable)
    {
        _dirty.Remove(flushable);
        if (flushable.Flush())
            Schedule(flushable);
    }
}

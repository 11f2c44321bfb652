using RaftLog.Storage.Node;

namespace RaftLog.Simulation;

/// <summary>Queues flushes and runs them on demand, in a chosen order. Not thread-safe.</summary>
public sealed class ManualFlushScheduler : IFlushScheduler
{
    private readonly List<IFlushable> _due = [];

    /// <summary>The number of pending flushes.</summary>
    public int Due => _due.Count;

    /// <inheritdoc/>
    public long FlushBytesMax { get; init; } = IFlushScheduler.FlushBytesLimit;

    public void Schedule(IFlushable flushable)
    {
        if (!_due.Contains(flushable))
            _due.Add(flushable);
    }

    /// <summary>
    /// Runs the oldest pending flush, or one picked by <paramref name="random"/>. Returns false if none is pending.
    /// </summary>
    public bool FlushOne(DeterministicRandom? random = null)
    {
        if (_due.Count == 0)
            return false;
        var at = random?.Next(_due.Count) ?? 0;
        var flushable = _due[at];
        _due.RemoveAt(at);
        if (flushable.Flush())
            Schedule(flushable);
        return true;
    }

    /// <summary>Flushes until nothing is due.</summary>
    public void FlushAll()
    {
        while (FlushOne()) { }
    }

    /// <summary>Drops pending flushes, as when the process crashes.</summary>
    public void Clear() => _due.Clear();
}

using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// Simulates a node's flusher and I/O threads. Each job is a separate event with a random delay, so jobs finish out of
/// order. No job finishes while the node's disk hangs.
/// </summary>
internal sealed class NodeWorkers(World world, Node node, Func<int> flushMaxMs) : IFlushScheduler, IIoScheduler
{
    private const int HungPollMs = 100;

    private readonly HashSet<IFlushable> _due = [];

    public long FlushBytesMax { get; init; } = IFlushScheduler.FlushBytesLimit;

    public void Schedule(IFlushable flushable)
    {
        if (!_due.Add(flushable))
            return;
        var delay = World.Ms(world.Random.Next(flushMaxMs() * 100) / 100.0);
        node.LastFlushEnd = Math.Max(node.LastFlushEnd, world.Now + delay);
        RunAfter(delay, () => Flush(flushable));
    }

    /// <summary>Runs all pending flushes immediately, for a clean shutdown.</summary>
    internal void FlushAll()
    {
        while (_due.Count > 0)
            Flush(_due.First());
    }

    public bool TryRun(IIoJob job)
    {
        RunAfter(World.Ms(world.Random.Next(500) / 100.0), job.Run);
        return true;
    }

    private void RunAfter(long delay, Action job, bool counts = true) =>
        world.At(
            node,
            delay,
            () =>
            {
                if (world.Now < node.HungUntil)
                    RunAfter(World.Ms(HungPollMs), job, counts: false);
                else
                    job();
            },
            counts
        );

    private void Flush(IFlushable flushable)
    {
        _due.Remove(flushable);
        if (flushable.Flush())
            Schedule(flushable);
    }
}

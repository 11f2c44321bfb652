using System.Runtime.ExceptionServices;

namespace RaftLog.Storage.Node;

/// <summary>
/// A parallel loop over disk operations. The calling thread runs iterations itself, and flusher threads help as they
/// become free. The loop therefore ends even if no other thread ever joins it.
/// </summary>
internal sealed class FlushLoop
{
    private readonly object _gate = new();
    private readonly int _count;
    private readonly Action<int> _body;
    private int _begun;
    private int _ended;
    private Exception? _failure;

    private FlushLoop(int count, Action<int> body) => (_count, _body) = (count, body);

    /// <summary>Runs the iterations, and waits for them. Rethrows one of their exceptions. Blocks.</summary>
    internal static void Run(
        IFlushScheduler scheduler,
        FlushPriority priority,
        int threadsMax,
        int count,
        Action<int> body
    )
    {
        var threads = Math.Min(threadsMax, count);
        if (threads <= 1)
        {
            for (var i = 0; i < count; i++)
                body(i);
            return;
        }

        var loop = new FlushLoop(count, body);
        for (var i = 1; i < threads; i++)
            scheduler.Schedule(new Helper(loop, priority));
        while (loop.RunNext())
            continue;
        loop.Wait();
    }

    /// <summary>Returns true if iterations remain.</summary>
    private bool RunNext()
    {
        var index = Interlocked.Increment(ref _begun) - 1;
        if (index >= _count)
            return false;
        try
        {
            _body(index);
        }
        catch (Exception exception)
        {
            // The calling thread rethrows it.
            _failure = exception;
        }

        lock (_gate)
        {
            if (++_ended == _count)
                Monitor.Pulse(_gate);
        }

        return Volatile.Read(ref _begun) < _count;
    }

    private void Wait()
    {
        lock (_gate)
        {
            while (_ended < _count)
                Monitor.Wait(_gate);
        }

        if (_failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    /// <summary>Runs one iteration for each flush, so that other flushes get their turns in between.</summary>
    private sealed class Helper(FlushLoop loop, FlushPriority priority) : IFlushable
    {
        public FlushPriority Priority => priority;

        public long BacklogBytes => 0;

        public bool Flush() => loop.RunNext();
    }
}

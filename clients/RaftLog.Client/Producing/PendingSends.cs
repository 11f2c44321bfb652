using System.Collections.Concurrent;

namespace RaftLog.Client.Producing;

/// <summary>The callers of one producer who wait for their records. Those who have a result go on when the sender has done its work.</summary>
/// <param name="lingers">False if the producer has no linger, so that sends need not be counted.</param>
internal sealed class PendingSends(bool lingers)
{
    private const int IdleMax = 1 << 16;

    private readonly ConcurrentQueue<PendingSend> _idle = new();
    private PendingSend? _first;
    private PendingSend? _last;
    private int _idleCount;
    private int _unanswered;
    private volatile bool _haveOverlapped;

    /// <summary>One for a new caller. Any thread.</summary>
    internal PendingSend Rent()
    {
        if (!_idle.TryDequeue(out var send)) return new PendingSend(this);
        Interlocked.Decrement(ref _idleCount);
        return send;
    }

    /// <summary>Takes one back whose result was taken. Any thread.</summary>
    internal void Return(PendingSend send)
    {
        send.Reset();
        if (Volatile.Read(ref _idleCount) >= IdleMax) return;
        Interlocked.Increment(ref _idleCount);
        _idle.Enqueue(send);
    }

    /// <summary>Counts a send that is about to join a batch. Any thread.</summary>
    /// <returns>
    /// True if lingering would only delay the send: no other send is unanswered, and the previous send was alone too. Concurrent callers get their results
    /// together, so without the second condition the first caller of each round would get a request of its own.
    /// </returns>
    internal bool Begin()
    {
        if (!lingers) return false;
        var overlaps = Interlocked.Increment(ref _unanswered) > 1;
        var hadOverlapped = _haveOverlapped;
        if (overlaps != hadOverlapped) _haveOverlapped = overlaps;
        return !overlaps && !hadOverlapped;
    }

    /// <summary>Stops counting a send: it has its result, or joined no batch. Any thread.</summary>
    internal void End()
    {
        if (lingers) Interlocked.Decrement(ref _unanswered);
    }

    /// <summary>Adds one that has its result. Only within the sender's work.</summary>
    internal void Add(PendingSend send)
    {
        End();
        if (_last is null) _first = send;
        else _last.Next = send;
        _last = send;
    }

    /// <summary>Those that were added since the last time. Only within the sender's work.</summary>
    internal PendingSend? Take()
    {
        var first = _first;
        _first = _last = null;
        return first;
    }

    /// <summary>Tells callers their results: the last one here, if this thread is free, and the others on threads of the pool.</summary>
    /// <param name="first">The first of them.</param>
    /// <param name="mayRunPrograms">True when this thread is one that is free.</param>
    internal static void Tell(PendingSend? first, bool mayRunPrograms)
    {
        for (var send = first; send is not null;)
        {
            var next = send.Next;
            send.Next = null;
            if (next is null && mayRunPrograms) send.Execute();
            else ThreadPool.UnsafeQueueUserWorkItem(send, preferLocal: true);
            send = next;
        }
    }
}

using System.Collections.Concurrent;

namespace RaftLog.Client.Producing;

/// <summary>The callers of one producer who wait for their records. Those who have a result go on when the sender has done its work.</summary>
internal sealed class PendingSends
{
    private const int IdleMax = 1 << 16;

    private readonly ConcurrentQueue<PendingSend> _idle = new();
    private PendingSend? _first;
    private PendingSend? _last;
    private int _idleCount;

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

    /// <summary>Adds one that has its result. Only within the sender's work.</summary>
    internal void Add(PendingSend send)
    {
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

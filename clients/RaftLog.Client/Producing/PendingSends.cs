using System.Collections.Concurrent;

namespace RaftLog.Client.Producing;

/// <summary>
/// Pools a producer's pending sends, and collects the finished sends to complete after each pass of the send loop.
/// </summary>
/// <param name="lingers">False if the producer has no linger, so that sends need not be counted.</param>
internal sealed class PendingSends(bool lingers)
{
    private const int IdleMax = 1 << 16;

    private readonly ConcurrentQueue<PendingSend> _idle = new();
    private PendingSend? _first;
    private PendingSend? _last;
    private int _idleCount;
    private int _pending;
    private volatile bool _haveOverlapped;

    /// <summary>Rents an instance. Thread-safe.</summary>
    internal PendingSend Rent()
    {
        if (!_idle.TryDequeue(out var send))
            return new PendingSend(this);
        Interlocked.Decrement(ref _idleCount);
        return send;
    }

    /// <summary>Returns an instance whose result was consumed. Thread-safe.</summary>
    internal void Return(PendingSend send)
    {
        send.Reset();
        if (Volatile.Read(ref _idleCount) >= IdleMax)
            return;
        Interlocked.Increment(ref _idleCount);
        _idle.Enqueue(send);
    }

    /// <summary>Counts a send that is about to join a batch. Thread-safe.</summary>
    /// <returns>
    /// True if lingering would only delay the send: no other send is pending, and the previous send was also alone.
    /// Concurrent callers get their results together, so without the second condition the first caller of each round
    /// would get a separate request.
    /// </returns>
    internal bool Begin()
    {
        if (!lingers)
            return false;
        var overlaps = Interlocked.Increment(ref _pending) > 1;
        var hadOverlapped = _haveOverlapped;
        if (overlaps != hadOverlapped)
            _haveOverlapped = overlaps;
        return !overlaps && !hadOverlapped;
    }

    /// <summary>Stops counting a send that has its result or joined no batch. Thread-safe.</summary>
    internal void End()
    {
        if (lingers)
            Interlocked.Decrement(ref _pending);
    }

    /// <summary>Adds a finished send. Called only from the send loop.</summary>
    internal void Add(PendingSend send)
    {
        End();
        if (_last is null)
            _first = send;
        else
            _last.Next = send;
        _last = send;
    }

    /// <summary>Takes the sends added since the last call. Called only from the send loop.</summary>
    internal PendingSend? Take()
    {
        var first = _first;
        _first = _last = null;
        return first;
    }

    /// <summary>Completes a list of sends on the thread pool. The last send completes inline if allowed.</summary>
    /// <param name="first">The head of the list.</param>
    /// <param name="mayRunUserCode">True if this thread may run application code.</param>
    internal static void Complete(PendingSend? first, bool mayRunUserCode)
    {
        for (var send = first; send is not null; )
        {
            var next = send.Next;
            send.Next = null;
            if (next is null && mayRunUserCode)
                send.Execute();
            else
                ThreadPool.UnsafeQueueUserWorkItem(send, preferLocal: true);
            send = next;
        }
    }
}

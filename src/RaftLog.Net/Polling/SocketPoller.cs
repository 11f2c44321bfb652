using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Net.Polling;

/// <summary>
/// Two socket threads that wait on one epoll instance (ADR 0039). A thread handles all ready sockets in one
/// <see cref="SendBatch"/>. Thread-safe.
/// </summary>
internal sealed partial class SocketPoller : IDisposable
{
    internal const int Threads = 2;

    /// <summary>The descriptors of the <see cref="Epoll"/>.</summary>
    internal const int Files = 2;

    private const int EventsMax = 128;

    /// <summary>A batch that has lasted this long sends its output before the next socket is handled.</summary>
    private static readonly long BatchTicksMax = Stopwatch.Frequency / 500;

#pragma warning disable CA2213 // The last thread disposes it.
    private readonly Epoll _epoll = new();
#pragma warning restore CA2213
    private readonly ConcurrentDictionary<int, PolledSocket> _sockets = [];
    private readonly ILogger _logger;
    private int _lastKey;
    private int _runningThreads = Threads;
    private bool _isDisposed;

    internal SocketPoller(ILogger logger)
    {
        _logger = logger;
        for (var i = 0; i < Threads; i++)
            new Thread(Run) { Name = "raftlog-socket", IsBackground = true }.UnsafeStart();
    }

    /// <summary>Starts reporting a socket's events, and returns the key for <see cref="Remove"/>.</summary>
    /// <exception cref="IOException">The user's limit of epoll watches is reached.</exception>
    internal int Add(PolledSocket socket)
    {
        // The descriptor cannot be the key: a new socket may reuse it while a thread still holds the old one's event.
        int key;
        do key = Interlocked.Increment(ref _lastKey);
        while (key == Epoll.InterruptKey || !_sockets.TryAdd(key, socket));
        try
        {
            _epoll.Add(socket.Socket.SafeHandle, key);
            return key;
        }
        catch (IOException e)
        {
            Remove(key);
            LogWatchFailed(_logger, e.Message);
            throw;
        }
    }

    internal void Remove(int key) => _sockets.TryRemove(key, out _);

    /// <summary>Aborts the remaining sockets, and lets the threads exit.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        foreach (var socket in _sockets.Values)
            socket.Abort(new("The server has stopped."));
        _epoll.Interrupt();
    }

    private void Run()
    {
        using var nonBlocking = NonBlockingScope.Enter();
        var events = new int[EventsMax * Epoll.EventWords];
        for (var cursor = default(EventCursor); !cursor.IsInterrupted; )
        {
            cursor = new EventCursor { Count = _epoll.Wait(events) };
            while (!TryHandleBatch(events, ref cursor) || cursor.Next < cursor.Count) { }
        }

        if (Interlocked.Decrement(ref _runningThreads) == 0)
            _epoll.Dispose();
    }

    /// <summary>Returns false after an exception, which may have left sends for another batch.</summary>
    private bool TryHandleBatch(int[] events, ref EventCursor cursor)
    {
        try
        {
            using var batch = SendBatch.Begin();
            var deadline = cursor.Count > 1 ? Stopwatch.GetTimestamp() + BatchTicksMax : 0;
            while (cursor.Next < cursor.Count)
            {
                var (key, ready) = Epoll.Read(events, cursor.Next++);
                cursor.IsInterrupted |= key == Epoll.InterruptKey;
                if (_sockets.TryGetValue(key, out var socket))
                    socket.Handle(ready);
                if (cursor.Next < cursor.Count && Stopwatch.GetTimestamp() >= deadline)
                    return true;
            }

            return true;
        }
#pragma warning disable CA1031 // The thread's exception boundary: the other sockets must still be served.
        catch (Exception e)
#pragma warning restore CA1031
        {
            LogUnhandled(_logger, e);
            return false;
        }
    }

    [LoggerMessage(
        351413844,
        LogLevel.Error,
        "Unhandled exception on a socket thread. The thread continues; report this as a bug."
    )]
    private static partial void LogUnhandled(ILogger logger, Exception exception);

    [LoggerMessage(
        2040048639,
        LogLevel.Error,
        "Connection rejected: {Reason}. Raise the sysctl fs.epoll.max_user_watches."
    )]
    private static partial void LogWatchFailed(ILogger logger, string reason);

    /// <summary>A thread's progress through the events of one wait.</summary>
    private record struct EventCursor(int Count, int Next, bool IsInterrupted);
}

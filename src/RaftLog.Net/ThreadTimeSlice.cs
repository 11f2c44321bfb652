using System.IO.Pipelines;
using RaftLog.Net.Polling;

namespace RaftLog.Net;

/// <summary>
/// Prevents one connection from monopolising a thread. A socket thread processes received bytes inline and then reads
/// again. A client that keeps sending would therefore starve the thread's other sockets, including those that carry
/// broker heartbeats. Each connection's read loop has one instance.
/// </summary>
public sealed class ThreadTimeSlice(TimeProvider time)
{
    /// <summary>A connection does not yield before it has processed this many bytes in a row.</summary>
    private const long BytesMin = 64 << 10;

    /// <summary>
    /// The delay that lets Kestrel's receive loop drain the socket or fill the pipe, and so release its thread.
    /// </summary>
    private static readonly TimeSpan YieldDelay = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan SocketThreadSlice = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PoolThreadSlice = TimeSpan.FromMilliseconds(2);

    /// <summary>The connection that this thread served last.</summary>
    [ThreadStatic]
    private static ThreadTimeSlice? _last;

    private long _since;
    private long _bytes;
    private bool _isRunning;

    /// <summary>Returns null for a reader that limits its turns by itself.</summary>
    public static ThreadTimeSlice? For(PipeReader input, TimeProvider time) => input is PolledReader ? null : new(time);

    /// <summary>Starts a new slice, because the connection is about to release its thread and wait for data.</summary>
    public void Restart() => _isRunning = false;

    /// <summary>
    /// Records processed bytes, and yields if this thread has served no other connection for 50 ms (2 ms on a
    /// thread-pool thread). Other connections may be waiting, which cannot be detected without yielding. After
    /// yielding, the caller resumes on the thread pool, after the work already queued there.
    /// </summary>
    /// <param name="bytes">The number of bytes processed; at least 0.</param>
    public ValueTask YieldIfDueAsync(long bytes)
    {
        if (_last != this || !_isRunning)
        {
            (_last, _isRunning, _since, _bytes) = (this, true, time.GetTimestamp(), bytes);
            return default;
        }

        _bytes += bytes;
        if (_bytes < BytesMin)
            return default;
        var isPoolThread = Thread.CurrentThread.IsThreadPoolThread;
        if (time.GetElapsedTime(_since) < (isPoolThread ? PoolThreadSlice : SocketThreadSlice))
            return default;
        _last = null;
        return new ValueTask(isPoolThread ? YieldAsync() : Task.Delay(YieldDelay));
    }

    private static async Task YieldAsync() => await Task.Yield();
}

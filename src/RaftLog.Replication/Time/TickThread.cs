namespace RaftLog.Replication.Time;

/// <summary>
/// Invokes a callback at a fixed interval on a dedicated thread, using the system clock. A .NET timer would cost two
/// timer-thread wake-ups and one or two thread-pool wake-ups per call, which would dominate an idle broker's CPU time.
/// </summary>
/// <remarks>
/// Calls never overlap. Missed ticks are not made up: the next call is due one interval after the previous call began.
/// </remarks>
internal sealed class TickThread : IDisposable
{
    private readonly Action _tick;
    private readonly TimeSpan _interval;
    private readonly object _gate = new();
    private bool _isDisposed;

    private TickThread(Action tick, TimeSpan interval)
    {
        (_tick, _interval) = (tick, interval);
        new Thread(Run) { Name = "raftlog-tick", IsBackground = true }.Start();
    }

    /// <summary>
    /// Starts ticking. Uses a dedicated thread if <paramref name="time"/> is the system clock, and that provider's
    /// timer otherwise.
    /// </summary>
    /// <param name="tick">The callback; must not throw.</param>
    /// <param name="interval">The time between two calls, and before the first; above zero.</param>
    /// <returns>A handle that stops the ticks when disposed.</returns>
    internal static IDisposable Start(TimeProvider time, Action tick, TimeSpan interval) =>
        time == TimeProvider.System
            ? new TickThread(tick, interval)
            : time.CreateTimer(static tick => ((Action)tick!)(), tick, interval, interval);

    /// <summary>Stops further calls. Does not wait for a call in progress.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        var last = TimeProvider.System.GetTimestamp();
        while (WaitUntilDue(last))
        {
            last = TimeProvider.System.GetTimestamp();
            _tick();
        }
    }

    private bool WaitUntilDue(long last)
    {
        lock (_gate)
        {
            while (!_isDisposed)
            {
                var left = _interval - TimeProvider.System.GetElapsedTime(last);
                if (left <= TimeSpan.Zero)
                    return true;

                // Round up: Monitor.Wait truncates to whole milliseconds, which would cause an early wake-up.
                Monitor.Wait(_gate, (int)Math.Ceiling(left.TotalMilliseconds));
            }

            return false;
        }
    }
}

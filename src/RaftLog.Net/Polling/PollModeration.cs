using System.Numerics;

namespace RaftLog.Net.Polling;

/// <summary>
/// Spaces a poller's rounds while its threads have to queue for a CPU, as a network card moderates its interrupts
/// (ADR 0039). Larger rounds need fewer wake-ups, sends and fsyncs per request, which ends the queueing. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="readRunQueueTime">Returns the total time that an average thread has waited for a CPU.</param>
internal sealed class PollModeration(TimeProvider time, Func<TimeSpan> readRunQueueTime)
{
    internal static readonly TimeSpan IntervalMax = TimeSpan.FromMilliseconds(3);
    internal static readonly TimeSpan Window = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan Step = IntervalMax / 8;

    // The shares of the time in the run queue above which the interval grows, and below which it shrinks.
    private const double QueueingHigh = 0.25;
    private const double QueueingLow = 0.08;

    // With less traffic, a pause would only delay the requests and not batch them.
    private const int SocketsMin = 8;
    private const int EventsPerWindowMin = 50;

    private readonly Lock _gate = new();
    private readonly long _origin = time.GetTimestamp();
    private TimeSpan _interval;
    private TimeSpan _lastPollAt;
    private TimeSpan _windowStart;
    private TimeSpan? _runQueueTime;
    private ulong _sockets;
    private int _events;

    /// <summary>Records a round, and returns how long the thread should sleep before it polls again.</summary>
    /// <param name="events">The round's number of events.</param>
    /// <param name="sockets">A bit for each of the round's sockets; sockets may share one.</param>
    internal TimeSpan EndRound(int events, ulong sockets)
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(_origin);
            (_events, _sockets) = (_events + events, _sockets | sockets);
            if (now - _windowStart >= Window)
            {
                Adapt(now - _windowStart);
                (_windowStart, _events, _sockets) = (now, 0, 0);
            }

            _lastPollAt = _interval > TimeSpan.Zero && _lastPollAt + _interval > now ? _lastPollAt + _interval : now;
            return _lastPollAt - now;
        }
    }

    private void Adapt(TimeSpan elapsed)
    {
        var windows = elapsed / Window;
        var isBusy = _events >= EventsPerWindowMin * windows && BitOperations.PopCount(_sockets) >= SocketsMin;
        var before = _runQueueTime;
        _runQueueTime = isBusy ? readRunQueueTime() : null;
        var change = ((_runQueueTime - before) / elapsed) switch
        {
            > QueueingHigh => 2 * Step,
            >= QueueingLow => TimeSpan.Zero,
            _ => -windows * Step,
        };
        _interval = new TimeSpan(Math.Clamp((_interval + change).Ticks, 0, IntervalMax.Ticks));
    }
}

using System.Diagnostics;

namespace RaftLog.Cli.Benchmarks;

/// <summary>
/// Schedules records at a fixed rate. Latency is measured from the scheduled time, not the actual send time, to avoid
/// coordinated omission: a stalled cluster delays the very records that would show the stall.
/// </summary>
/// <param name="perSecond">Records per second, or null for no rate limit.</param>
internal sealed class SendSchedule(int? perSecond)
{
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _lastWakeUp;

    /// <summary>
    /// Waits until a record is due, and returns its scheduled time as a <see cref="Stopwatch"/> timestamp.
    /// </summary>
    internal async ValueTask<long> WaitUntilDueAsync(int record, CancellationToken ct)
    {
        if (perSecond is not { } rate)
            return Stopwatch.GetTimestamp();
        var due = _start + (long)((double)record * Stopwatch.Frequency / rate);
        while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } remaining)
        {
            await Task.Delay((int)Math.Ceiling(remaining.TotalMilliseconds), ct);
            _lastWakeUp = Stopwatch.GetTimestamp();
        }

        // Do not count a late timer as cluster latency.
        return Math.Max(due, _lastWakeUp);
    }
}

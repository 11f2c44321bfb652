using System.Diagnostics;

namespace RaftLog.Cli.Benchmarks;

/// <summary>
/// Says when each record of a steady stream is due. Latency counts from then, not from when the record could be sent: a cluster that stalls would
/// otherwise hold back the very records that show it (coordinated omission).
/// </summary>
/// <param name="perSecond">Null for as fast as the cluster takes them.</param>
internal sealed class Pace(int? perSecond)
{
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _awake;

    /// <summary>Waits until a record is due, and returns the <see cref="Stopwatch"/>'s time for that.</summary>
    internal async ValueTask<long> DueAsync(int record, CancellationToken ct)
    {
        if (perSecond is not { } rate) return Stopwatch.GetTimestamp();
        var due = _start + (long)((double)record * Stopwatch.Frequency / rate);
        while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } early)
        {
            await Task.Delay((int)Math.Ceiling(early.TotalMilliseconds), ct);
            _awake = Stopwatch.GetTimestamp();
        }

        // A timer that is late is not the cluster's doing.
        return Math.Max(due, _awake);
    }
}

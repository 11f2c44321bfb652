using System.Diagnostics;
using HdrHistogram;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>
/// A latency histogram in microseconds, up to a minute, with three significant digits. Not thread-safe.
/// </summary>
internal sealed class Latencies
{
    private const long MicrosecondsMax = 60_000_000;

    internal LongHistogram Histogram { get; } = new(1, MicrosecondsMax, 3);

    /// <summary>From a Stopwatch timestamp to now.</summary>
    internal void RecordSince(long timestamp) =>
        Histogram.RecordValue(
            Math.Clamp((long)Stopwatch.GetElapsedTime(timestamp).TotalMicroseconds, 1, MicrosecondsMax)
        );

    internal void Add(Latencies other) => Histogram.Add(other.Histogram);
}

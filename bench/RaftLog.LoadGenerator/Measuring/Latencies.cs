using System.Diagnostics;
using HdrHistogram;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Latencies in microseconds, up to a minute, three digits. Recorded by one thread.</summary>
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

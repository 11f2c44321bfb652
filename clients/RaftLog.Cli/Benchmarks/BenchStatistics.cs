using System.Diagnostics;
using HdrHistogram;

namespace RaftLog.Cli.Benchmarks;

/// <summary>Collects record counts and latencies, starting at construction. Thread-safe.</summary>
internal sealed class BenchStatistics(Terminal terminal)
{
    private const long MicrosecondsMax = 3_600_000_000;
    private const int SignificantDigits = 3;

    private readonly Lock _gate = new();
    private readonly LongHistogram _microseconds = new(1, MicrosecondsMax, SignificantDigits);
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _records;
    private long _bytes;

    /// <param name="bytes">The size of the record's value.</param>
    /// <param name="scheduledAt">
    /// The scheduled send time as a <see cref="Stopwatch"/> timestamp, or null if only throughput is measured.
    /// </param>
    /// <returns>The number of records counted so far.</returns>
    internal long Record(int bytes, long? scheduledAt)
    {
        var latency = scheduledAt is { } due
            ? Math.Clamp((long)Stopwatch.GetElapsedTime(due).TotalMicroseconds, 1, MicrosecondsMax)
            : 0;
        lock (_gate)
        {
            if (latency > 0)
                _microseconds.RecordValue(latency);
            (_records, _bytes) = (_records + 1, _bytes + bytes);
            if (_records % 64 == 0)
                terminal.Progress(() => DisplayFormat.Count(_records, "record"));
            return _records;
        }
    }

    /// <summary>Returns the results. Call only after all counting has finished.</summary>
    internal Row ToRow()
    {
        var elapsed = Stopwatch.GetElapsedTime(_start);
        var bytesPerSecond = (long)(_bytes / elapsed.TotalSeconds);
        var row = new Row
        {
            { "records", _records },
            { "sizeBytes", Cell.Bytes(_bytes) },
            { "elapsedMs", elapsed },
            { "recordsPerSecond", Math.Round(_records / elapsed.TotalSeconds, 1) },
            { "bytesPerSecond", ((Cell)bytesPerSecond).WithText(DisplayFormat.Bytes(bytesPerSecond)) },
        };
        if (_microseconds.TotalCount == 0)
            return row;
        var percentiles = ((double[])[50, 90, 99, 99.9, 100]).Select(percentile => new Row
        {
            { "percentile", percentile },
            { "latencyMs", TimeSpan.FromMicroseconds(_microseconds.GetValueAtPercentile(percentile)) },
        });
        row.Add("latencies", Cell.Table(percentiles));
        return row;
    }
}

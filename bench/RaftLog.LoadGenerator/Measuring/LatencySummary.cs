using HdrHistogram;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>A latency distribution in milliseconds, with enough percentiles for a chart.</summary>
/// <param name="P50Ms">The median.</param>
/// <param name="P99Ms">The 99th percentile.</param>
/// <param name="P999Ms">The 99.9th percentile; 0 if unknown.</param>
/// <param name="MaxMs">The maximum; 0 if unknown.</param>
/// <param name="Percentiles">Pairs of percentile and value, ascending.</param>
internal sealed record LatencySummary(
    double P50Ms,
    double P99Ms,
    double P999Ms,
    double MaxMs,
    IReadOnlyList<LatencySummary.Point> Percentiles
)
{
    private static readonly double[] Drawn =
    [
        0,
        10,
        20,
        30,
        40,
        50,
        60,
        70,
        75,
        80,
        85,
        90,
        92.5,
        95,
        96,
        97,
        98,
        99,
        99.25,
        99.5,
        99.7,
        99.8,
        99.9,
        99.95,
        99.97,
        99.99,
        100,
    ];

    internal readonly record struct Point(double Percentile, double Ms);

    /// <summary>Null when nothing was recorded.</summary>
    internal static LatencySummary? Of(HistogramBase histogram)
    {
        if (histogram.TotalCount == 0)
            return null;
        return new LatencySummary(Ms(50), Ms(99), Ms(99.9), Ms(100), [.. Drawn.Select(p => new Point(p, Ms(p)))]);

        double Ms(double percentile) => histogram.GetValueAtPercentile(percentile) / 1000.0;
    }
}

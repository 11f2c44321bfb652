using System.Globalization;

namespace RaftLog.Chaos.Clusters;

/// <summary>Summarizes durations as quantiles.</summary>
internal static class Quantiles
{
    internal static string Of(IReadOnlyCollection<TimeSpan> times)
    {
        if (times.Count == 0)
            return "none";
        var sorted = times.Order().ToList();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"p50 {At(sorted, 0.5).TotalMilliseconds:F0} ms, p99 {At(sorted, 0.99).TotalMilliseconds:F0} ms, max {sorted[^1].TotalMilliseconds:F0} ms of {sorted.Count}"
        );
    }

    internal static TimeSpan At(IReadOnlyList<TimeSpan> sorted, double share) =>
        sorted[Math.Min(sorted.Count - 1, (int)Math.Ceiling(share * sorted.Count) - 1)];
}

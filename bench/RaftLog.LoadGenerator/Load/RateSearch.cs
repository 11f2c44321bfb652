using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Finds the highest rate of unbatched records at which the end-to-end p99 stays under a bound.</summary>
internal static class RateSearch
{
    internal const int P99MsMax = 25;

    /// <summary>The search ends when a passing and a failing rate differ by less than this factor.</summary>
    private const double Precision = 1.2;
    private const int RateMin = 100;

    /// <summary>Doubles or halves the rate until the bound is crossed, and then bisects.</summary>
    /// <returns>The measurement at the highest rate that met the bound.</returns>
    internal static async Task<Measurement> RunAsync(Workload workload, Func<Workload, Task<Measurement>> measure)
    {
        Measurement? best = null;
        var (passed, failed, rate) = (0.0, double.PositiveInfinity, (double)workload.RatePerSecond);
        while (failed > passed * Precision && rate >= RateMin)
        {
            var run = await measure(workload with { Driver = Driver.OpenLoop, RatePerSecond = (int)rate });
            if (run.Latency?.P99Ms < P99MsMax)
                (passed, best) = (rate, run with { Family = workload.Family });
            else
                failed = rate;
            rate = best is null ? rate / 2 : Math.Min(2 * passed, Math.Sqrt(passed * failed));
        }

        return best ?? throw new IOException($"The p99 exceeds {P99MsMax} ms even at {failed:F0} records/s.");
    }
}

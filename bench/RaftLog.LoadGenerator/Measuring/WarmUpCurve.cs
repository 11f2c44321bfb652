using System.Diagnostics;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>
/// Loads a JVM until its CPU time per GB is stable, and records the way there. On two CPUs that takes minutes, because
/// the JIT compilers compete with the load.
/// </summary>
/// <param name="name">The system and its workload.</param>
internal sealed class WarmUpCurve(string name)
{
    /// <summary>The largest improvement of CPU time per GB that counts as stable.</summary>
    private const double ImprovementMax = 0.05;

    /// <summary>
    /// The largest share of CPU time in the JIT compilers. Noise can make a falling curve look flat, but a cold Kafka's
    /// compilers take 30 to 45 %. A warm one's take about 10 %, because every interval creates and deletes a topic.
    /// </summary>
    private const double JitShareMax = 0.15;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    private readonly List<(TimeSpan Elapsed, CpuSample Sample)> _points = [];

    internal string Name => name;

    internal IReadOnlyList<(TimeSpan Elapsed, CpuSample Sample)> Points => _points;

    /// <summary>
    /// Takes and prints samples until the last <paramref name="samplesCompared"/> are no cheaper than as many before
    /// them.
    /// </summary>
    /// <exception cref="TimeoutException">
    /// The curve is still falling. A figure measured now would be unfair, so there is none.
    /// </exception>
    internal async Task RunUntilStableAsync(int samplesCompared, Func<Task<CpuSample>> sampleAsync)
    {
        var clock = Stopwatch.StartNew();
        while (!IsStable(samplesCompared))
        {
            if (clock.Elapsed > Timeout)
                throw new TimeoutException(
                    $"CPU time per GB is not stable after {Timeout.TotalMinutes} minutes. Stop other programs and run again."
                );
            var sample = await sampleAsync();
            _points.Add((clock.Elapsed, sample));
            Console.WriteLine($"{clock.Elapsed.TotalSeconds, 12:F0} s: {sample}");
        }
    }

    private bool IsStable(int count)
    {
        if (_points.Count < 2 * count)
            return false;
        var samples = _points.TakeLast(2 * count).Select(static point => point.Sample).ToList();
        var (earlier, latest) = (CpuSample.Sum(samples[..count]), CpuSample.Sum(samples[count..]));
        return latest.CpuSecondsPerGigabyte >= (1 - ImprovementMax) * earlier.CpuSecondsPerGigabyte
            && latest.JitShare is null or <= JitShareMax;
    }
}

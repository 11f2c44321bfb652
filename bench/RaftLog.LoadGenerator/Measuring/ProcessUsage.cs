using System.Globalization;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>The resource usage of a set of processes, from /proc.</summary>
/// <param name="CpuSeconds">User and system time, summed.</param>
/// <param name="PeakBytes">Resident memory at its peak since <see cref="ForgetPeaks"/>, summed.</param>
/// <param name="PeakBytesMax">The highest peak of a single process.</param>
internal readonly record struct ProcessUsage(double CpuSeconds, long PeakBytes, long PeakBytesMax)
{
    private const double ClockTicksPerSecond = 100;
    private const string ResetPeak = "5";

    internal static ProcessUsage Read(IReadOnlyList<int> processIds)
    {
        double cpu = 0;
        long sum = 0,
            max = 0;
        foreach (var id in processIds)
        {
            cpu += CpuSecondsOf(File.ReadAllText($"/proc/{id}/stat"));
            var line = File.ReadLines($"/proc/{id}/status")
                .First(static l => l.StartsWith("VmHWM:", StringComparison.Ordinal));
            var peak = Number(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]) * 1024;
            sum += peak;
            max = Math.Max(max, peak);
        }

        return new ProcessUsage(cpu, sum, max);
    }

    /// <summary>The CPU time so far of HotSpot's JIT compiler threads; 0 for processes that are not JVMs.</summary>
    internal static double ReadJitSeconds(IReadOnlyList<int> processIds) =>
        processIds
            .SelectMany(static id => Directory.EnumerateDirectories($"/proc/{id}/task"))
            .Select(static thread => ReadThreadFile(thread, "stat"))
            .Where(static stat => stat.Contains(" CompilerThre", StringComparison.Ordinal))
            .Sum(CpuSecondsOf);

    /// <summary>The voluntary and involuntary context switches so far of the threads that are still running.</summary>
    internal static long ReadContextSwitches(IReadOnlyList<int> processIds) =>
        processIds
            .SelectMany(static id => Directory.EnumerateDirectories($"/proc/{id}/task"))
            .SelectMany(static thread => ReadThreadFile(thread, "status").Split('\n'))
            .Where(static line => line.Contains("ctxt_switches:", StringComparison.Ordinal))
            .Sum(static line => Number(line.Split('\t')[1]));

    /// <summary>Resets the peak resident memory counters.</summary>
    internal static void ForgetPeaks(IReadOnlyList<int> processIds)
    {
        foreach (var id in processIds)
            File.WriteAllText($"/proc/{id}/clear_refs", ResetPeak);
    }

    private static string ReadThreadFile(string folder, string name)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder, name));
        }
        catch (IOException)
        {
            return ""; // The thread has exited since it was listed.
        }
    }

    private static double CpuSecondsOf(string stat)
    {
        // The name, in parentheses, may contain spaces, so fields are counted after it.
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (Number(fields[11]) + Number(fields[12])) / ClockTicksPerSecond;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}

using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RaftLog.Growth;

/// <summary>Measures the CPU time of a cluster's brokers, in milliseconds. Linux only.</summary>
internal sealed partial class CpuMeter(Cluster cluster)
{
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleWindow = TimeSpan.FromSeconds(5);

    /// <summary>After a start, groups use CPU time at a steady rate until their preferred leaders take over.</summary>
    private static readonly TimeSpan PreferredLeaderDelay = TimeSpan.FromSeconds(20);

    /// <summary>The CPU time per second of all brokers, at the last <see cref="MeasureIdleAsync"/>.</summary>
    internal double IdleRate { get; private set; }

    /// <summary>The CPU time since the running brokers were started.</summary>
    internal double Total => cluster.ProcessIds.Sum(CpuMsOf);

    /// <summary>Waits until the CPU usage is steady, and takes it as the idle rate.</summary>
    internal async Task MeasureIdleAsync()
    {
        await Task.Delay(PreferredLeaderDelay);
        var (earlier, later) = (double.PositiveInfinity, await RateOverAsync(IdleWindow));
        while (later < earlier * 0.8 || later > earlier * 1.25)
            (earlier, later) = (later, await RateOverAsync(IdleWindow));
        IdleRate = later;
    }

    /// <summary>Returns the CPU time of an action and of the work that follows it, above the idle rate.</summary>
    internal async Task<double> MeasureAsync(Func<Task> action)
    {
        var (before, clock) = (Total, Stopwatch.StartNew());
        await action();
        var end = clock.Elapsed + (4 * IdleWindow);
        while (await RateOverAsync(Window) > 2 * IdleRate && clock.Elapsed < end) { }

        return Math.Max(0, Total - before - (IdleRate * clock.Elapsed.TotalSeconds));
    }

    /// <summary>Unlike /proc, the process's CPU clock is finer than 10 ms.</summary>
    private static double CpuMsOf(int process) =>
        GetCpuClock(process, out var clock) == 0 && GetTime(clock, out var time) == 0
            ? (time.Seconds * 1e3) + (time.Nanoseconds / 1e6)
            : throw new Win32Exception($"Cannot read the CPU time of process {process}. The broker may have exited.");

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetCpuClock(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, out TimeSpec time);

    private async Task<double> RateOverAsync(TimeSpan time)
    {
        var (before, clock) = (Total, Stopwatch.StartNew());
        await Task.Delay(time);
        return (Total - before) / clock.Elapsed.TotalSeconds;
    }

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}

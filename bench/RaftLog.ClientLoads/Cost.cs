using System.Diagnostics;
using System.Globalization;

namespace RaftLog.ClientLoads;

/// <summary>
/// The time, CPU time and allocations of this process. The difference of two readings is the cost of the work between
/// them.
/// </summary>
internal readonly record struct Cost(TimeSpan Time, TimeSpan Cpu, long AllocatedBytes)
{
    internal static Cost Now =>
        new(Stopwatch.GetElapsedTime(0), Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(precise: true));

    public static Cost operator +(Cost a, Cost b) =>
        new(a.Time + b.Time, a.Cpu + b.Cpu, a.AllocatedBytes + b.AllocatedBytes);

    public static Cost operator -(Cost a, Cost b) =>
        new(a.Time - b.Time, a.Cpu - b.Cpu, a.AllocatedBytes - b.AllocatedBytes);

    /// <summary>Formats the cost since this reading.</summary>
    internal string Since(long records) => (Now - this).Format(records);

    /// <summary>Records, seconds, CPU seconds, allocated bytes.</summary>
    internal string Format(long records) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{records} {Time.TotalSeconds:F3} {Cpu.TotalSeconds:F3} {AllocatedBytes}"
        );
}

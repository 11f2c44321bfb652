using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Reads the counters around the measured part of a run.</summary>
internal sealed class RunProbe(ISystemUnderTest system)
{
    private double _cpuSeconds;
    private double _jitSeconds;
    private long _flushes;
    private long _switches;
    private BrokerCounters? _counters;
    private long _start;

    internal double Seconds { get; private set; }

    internal double CpuSeconds { get; private set; }

    internal double JitSeconds { get; private set; }

    internal long PeakBytes { get; private set; }

    internal long PeakBytesMax { get; private set; }

    internal long ContextSwitches { get; private set; }

    internal long DiskFlushes { get; private set; }

    internal BrokerCounters? Counters { get; private set; }

    internal static double LoadAverage() =>
        double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[0], CultureInfo.InvariantCulture);

    /// <summary>The probed interval, in which <paramref name="bytes"/> were processed.</summary>
    internal CpuSample ToSample(double bytes) => new(Seconds, bytes, CpuSeconds, JitSeconds);

    internal async Task BeginAsync()
    {
        foreach (var process in system.ProcessIds)
            ProcessUsage.ResetPeak(process);
        _counters = await system.ReadCountersAsync();
        _flushes = Measuring.DiskFlushes.Count();
        _switches = system.ProcessIds.Sum(ProcessUsage.ContextSwitches);
        _jitSeconds = system.ProcessIds.Sum(ProcessUsage.JitSeconds);
        _cpuSeconds = system.ProcessIds.Sum(ProcessUsage.CpuSeconds);
        _start = Stopwatch.GetTimestamp();
    }

    internal async Task EndAsync()
    {
        Seconds = Stopwatch.GetElapsedTime(_start).TotalSeconds;
        CpuSeconds = system.ProcessIds.Sum(ProcessUsage.CpuSeconds) - _cpuSeconds;
        var peaks = system.ProcessIds.Select(ProcessUsage.PeakResidentBytes).ToList();
        JitSeconds = system.ProcessIds.Sum(ProcessUsage.JitSeconds) - _jitSeconds;
        ContextSwitches = system.ProcessIds.Sum(ProcessUsage.ContextSwitches) - _switches;
        (PeakBytes, PeakBytesMax) = (peaks.Sum(), peaks.DefaultIfEmpty().Max());
        DiskFlushes = Measuring.DiskFlushes.Count() - _flushes;
        Counters = _counters is { } before ? (await system.ReadCountersAsync())?.Since(before) : null;
    }
}

using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>Reads the counters around the measured part of a run.</summary>
internal sealed class RunProbe(ISystemUnderTest system)
{
    private ProcessUsage _usage;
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
        ProcessUsage.ForgetPeaks(system.ProcessIds);
        _counters = await system.ReadCountersAsync();
        _flushes = Measuring.DiskFlushes.Count();
        _switches = ProcessUsage.ReadContextSwitches(system.ProcessIds);
        _jitSeconds = ProcessUsage.ReadJitSeconds(system.ProcessIds);
        _usage = ProcessUsage.Read(system.ProcessIds);
        _start = Stopwatch.GetTimestamp();
    }

    internal async Task EndAsync()
    {
        Seconds = Stopwatch.GetElapsedTime(_start).TotalSeconds;
        var usage = ProcessUsage.Read(system.ProcessIds);
        CpuSeconds = usage.CpuSeconds - _usage.CpuSeconds;
        JitSeconds = ProcessUsage.ReadJitSeconds(system.ProcessIds) - _jitSeconds;
        ContextSwitches = ProcessUsage.ReadContextSwitches(system.ProcessIds) - _switches;
        (PeakBytes, PeakBytesMax) = (usage.PeakBytes, usage.PeakBytesMax);
        DiskFlushes = Measuring.DiskFlushes.Count() - _flushes;
        Counters = _counters is { } before ? (await system.ReadCountersAsync())?.Since(before) : null;
    }
}

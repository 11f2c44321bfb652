using System.Globalization;
using System.Text.RegularExpressions;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>
/// A program that runs three replicas and its own proposers, and prints one line of what it measured: ours or
/// SOFAJRaft's.
/// </summary>
internal static partial class LayerBench
{
    private static readonly TimeSpan SlackMax = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan FirstWarmUpRun = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Finds a run length at which the JVM's cold start no longer matters. The script starts a new JVM for each run and
    /// prints one average, so the length is doubled until the CPU time per GB is stable. The cold start's remaining
    /// share is then as large as the last improvement.
    /// </summary>
    /// <returns>The workload with that length.</returns>
    internal static async Task<Workload> WarmUpAsync(
        WarmUpCurve curve,
        SystemSpec spec,
        SystemPaths paths,
        Workload workload
    )
    {
        workload = workload with { Duration = FirstWarmUpRun / 2 };
        await curve.RunUntilStableAsync(samplesCompared: 1, async () =>
        {
            workload = workload with { Duration = workload.Duration * 2 };
            var run = await RunAsync(spec, paths, workload, round: 0);
            return new CpuSample(run.Seconds, run.Bytes, run.CpuSeconds, JitSeconds: null);
        });
        return workload;
    }

    internal static async Task<Measurement> RunAsync(SystemSpec spec, SystemPaths paths, Workload workload, int round)
    {
        var load = RunProbe.LoadAverage();
        var control = DiskControl.MedianMs(paths.Work);
        var flushes = DiskFlushes.Count();
        var directory = Directory.CreateDirectory(Path.Combine(paths.Work, $"layer-{Guid.NewGuid():N}")).FullName;
        string[] figures =
        [
            Text(workload.RecordBytes),
            Text(workload.InFlight),
            Text((int)Math.Ceiling(workload.Duration.TotalSeconds)),
        ];
        string[] program =
            spec.Kind == SystemKind.SofaJRaft ? [paths.JRaft!, "1"] : [Programs.Self, "raft-layer", directory];
        var command = new ProcessCommand([.. program, .. figures]) { InheritsErrors = true };
        var line = (await command.RunAsync(workload.Duration + SlackMax)).Output;
        Directory.Delete(directory, recursive: true);
        var match = Line().Match(line);
        if (!match.Success || match.Groups["failed"].Value != "0")
            throw new IOException($"{spec} said: {line}");
        var seconds = workload.Duration.TotalSeconds;
        var records = (long)(Number("rate") * seconds);
        Native.SyncAll();
        return new Measurement
        {
            Round = round,
            System = spec,
            Family = workload.Family,
            Promise = workload.Promise,
            Records = records,
            Seconds = seconds,
            RecordBytes = workload.RecordBytes,
            CpuSeconds = Number("cpu") * records / 1e6,
            Latency = new LatencySummary(Number("p50"), Number("p99"), 0, 0, []),
            DiskFlushes = DiskFlushes.Count() - flushes,
            ControlMs = Math.Max(control, DiskControl.MedianMs(paths.Work)),
            LoadAverage = load,
        };

        double Number(string group) => double.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex(
        @"(?<rate>[\d.]+) entries/s.* p50 (?<p50>[\d.]+) p99 (?<p99>[\d.]+), (?<cpu>[\d.]+) CPU us/entry, failed (?<failed>\d+)"
    )]
    private static partial Regex Line();
}

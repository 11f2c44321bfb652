using System.Globalization;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Reporting;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// Runs matchups one after the other. A JVM rival is first warmed up with the matchup's own workload, and keeps running
/// through all matchups that use it, because a restart would discard its compiled code.
/// </summary>
/// <param name="paths">The locations of the systems.</param>
/// <param name="results">Receives every measurement, warm-up curve and failure.</param>
/// <param name="profiles">The folder for a profile of each measured run; null for none.</param>
internal sealed class Comparison(SystemPaths paths, ResultFolder results, string? profiles)
{
    /// <summary>The records per second of an open loop's first warm-up sample.</summary>
    private const int FirstRateMax = 1000;

    /// <summary>A run that takes longer is considered hung.</summary>
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(4);

    private readonly Dictionary<SystemSpec, ServerCluster> _running = [];
    private readonly DiskLimit _disk = new(paths.Work);

    internal async Task RunAsync(IEnumerable<Matchup> matchups)
    {
        FreeMemory.KeepMapped();
        foreach (var sameRival in matchups.Where(IsInstalled).GroupBy(static matchup => matchup.Rival.System))
        {
            // A failover restarts a broker, whose JVM is cold afterwards.
            foreach (
                var matchup in sameRival.OrderBy(static matchup => matchup.Rival.Workload.Driver == Driver.Failover)
            )
                await TryRunAsync(matchup);
            await StopAllAsync();
        }
    }

    private static void Log(FormattableString line) =>
        Console.WriteLine($"{DateTime.Now:HH:mm:ss} {line.ToString(CultureInfo.InvariantCulture)}");

    /// <summary>Starts the run on another thread, because the raw client blocks before the run's first await.</summary>
    private static Task<T> WithTimeoutAsync<T>(Workload workload, Func<Task<T>> run) =>
        Task.Run(run).WaitAsync(RunTimeout + workload.Duration);

    private bool IsInstalled(Matchup matchup)
    {
        foreach (var contender in matchup.Order(round: 1))
        {
            if (paths.Has(contender.System.Kind, out var help))
                continue;
            Log($"Skipping {matchup.Rival}. {help}");
            return false;
        }

        return true;
    }

    private async Task TryRunAsync(Matchup matchup)
    {
        try
        {
            await RunAsync(matchup);
        }
        // A failure of any client or broker is reported, and must not cost the remaining matchups.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            results.AddFailure($"{matchup.Rival}: {e.Message}");
            Log($"Failed: {matchup.Rival}: {e.Message}");
            foreach (var line in _running.Values.SelectMany(static system => system.LastLines))
                Console.WriteLine(line);
            await StopAllAsync();
        }

        results.Write();
    }

    private async Task RunAsync(Matchup matchup)
    {
        if (matchup.Rival.Workload.Driver == Driver.Steady)
            matchup = await AtHalfOfMaximumAsync(matchup);
        var rival = await WarmUpAsync(matchup.Rival);
        for (var round = 1; round <= matchup.Rounds; round++)
        {
            foreach (var contender in (matchup with { Rival = rival }).Order(round))
            {
                var m = await WithTimeoutAsync(contender.Workload, () => MeasureAsync(contender, round));
                results.Add(m with { Matchup = matchup.Rival.ToString() });
                Log(
                    $"round {round}, {contender}: {m.MegabytesPerSecond:F1} MB/s, {m.RecordsPerSecond:F0} records/s, p99 {m.Latency?.P99Ms:F2} ms, {(m.NeighbourLatency is { } quiet ? $"neighbour's p99 {quiet.P99Ms:F0} ms, " : "")}{m.CpuSecondsPerGigabyte:F2} CPU s/GB, peak {m.PeakBytes / 1e6:F0} MB, fdatasync {m.ControlMs:F2} ms"
                );
            }
        }
    }

    /// <summary>Gives all contenders one rate: half of what the slowest accepts without a limit.</summary>
    private async Task<Matchup> AtHalfOfMaximumAsync(Matchup matchup)
    {
        var maximum = double.MaxValue;
        foreach (var steady in matchup.Order(round: 1))
        {
            var unlimited = await WarmUpAsync(
                steady with
                {
                    Workload = steady.Workload with { Driver = Driver.Client },
                }
            );
            var run = await WithTimeoutAsync(unlimited.Workload, () => MeasureAsync(unlimited, round: 0));
            maximum = Math.Min(maximum, run.RecordsPerSecond);
        }

        return matchup with
        {
            Rival = Limit(matchup.Rival),
            Ours = [.. matchup.Ours.Select(Limit)],
        };

        Contender Limit(Contender steady) =>
            steady with
            {
                Workload = steady.Workload with { RatePerSecond = (int)(maximum / 2) },
            };
    }

    /// <summary>Returns the rival as it has to be measured to be warm.</summary>
    private async Task<Contender> WarmUpAsync(Contender rival)
    {
        var (spec, workload) = rival;
        if (spec.Kind is not (SystemKind.Kafka or SystemKind.SofaJRaft))
            return rival;

        Log($"Warming up {rival}");
        var curve = new WarmUpCurve(rival.ToString());
        results.Add(curve);
        if (spec.Kind == SystemKind.SofaJRaft)
            return rival with { Workload = await LayerBench.WarmUpAsync(curve, spec, paths, workload) };

        var system = await GetOrStartAsync(spec);
        await curve.RunUntilStableAsync(samplesCompared: 2, () =>
            WithTimeoutAsync(workload, () => LoadRun.SampleAsync(system, RampUp(workload, curve)))
        );
        return rival;
    }

    /// <summary>
    /// Limits an open loop to twice the rate of the last sample. At the full rate, a cold JVM would fall so far behind
    /// that the producers time out.
    /// </summary>
    private static Workload RampUp(Workload workload, WarmUpCurve curve)
    {
        if (workload.Driver != Driver.OpenLoop)
            return workload;
        var rateMax = curve.Points is [.., var last]
            ? 2 * last.Sample.MegabytesPerSecond * 1e6 / workload.RecordBytes
            : FirstRateMax;
        return workload with { RatePerSecond = (int)Math.Min(workload.RatePerSecond, rateMax) };
    }

    private async Task<Measurement> MeasureAsync(Contender contender, int round)
    {
        var (spec, workload) = contender;
        return spec.Kind switch
        {
            SystemKind.Disk => await _disk.RunAsync(spec, workload, round),
            SystemKind.Nats => await NatsBench.RunAsync(spec, paths, workload, round),
            SystemKind.RaftLayer or SystemKind.SofaJRaft => await LayerBench.RunAsync(spec, paths, workload, round),
            _ when workload.Driver == Driver.Failover => await FailoverRun.RunAsync(
                await GetOrStartAsync(spec),
                spec,
                workload,
                round
            ),
            _ => await LoadRun.RunAsync(await GetOrStartAsync(spec), spec, workload, round, paths.Work, profiles),
        };
    }

    private async Task<ServerCluster> GetOrStartAsync(SystemSpec spec) =>
        _running.GetValueOrDefault(spec) ?? (_running[spec] = await paths.StartAsync(spec));

    private async Task StopAllAsync()
    {
        foreach (var system in _running.Values)
            await system.DisposeAsync();
        _running.Clear();
    }
}

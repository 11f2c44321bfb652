using System.Globalization;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Transactions;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Load;

/// <summary>One run: checks disk latency, warms up with the same workload, then measures.</summary>
internal static class LoadRun
{
    /// <summary>Long enough for every system to remove its deleted files.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1.2);

    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(8);

    /// <summary>
    /// Runs one interval of a JVM's warm-up. Each interval has its own topic, so that the data stays within the page
    /// cache.
    /// </summary>
    internal static async Task<CpuSample> SampleAsync(ISystemUnderTest system, Workload workload)
    {
        using var topic = await Topic.CreateAsync(system, workload);
        await using var work = await CreateAsync(workload, system, topic);
        await work.DriveAsync(ConnectTime);
        var probe = new RunProbe(system);
        await probe.BeginAsync();
        await work.DriveAsync(SampleTime);
        await probe.EndAsync();
        return probe.ToSample(work.Records * (double)workload.RecordBytes);
    }

    internal static async Task<Measurement> RunAsync(
        ISystemUnderTest system,
        SystemSpec spec,
        Workload workload,
        int round,
        string controlDirectory,
        string? profiles
    )
    {
        var load = RunProbe.LoadAverage();
        var control = DiskControl.MedianMs(controlDirectory);
        var probe = new RunProbe(system);
        Measurement measurement;
        using (var topic = await Topic.CreateAsync(system, workload))
        {
            await using var work = await CreateAsync(workload, system, topic);
            await work.DriveAsync(workload.WarmUp);
            await probe.BeginAsync();
            using var profile = profiles is null ? null : StartProfile(system, spec, workload, profiles);
            await work.DriveAsync(workload.Duration);
            await probe.EndAsync();
            if (profile is not null)
                await profile.WaitForExitAsync();
            var verified = await work.VerifyAsync();
            measurement = new Measurement
            {
                Round = round,
                System = spec,
                Family = workload.Family,
                Promise = workload.Promise,
                Records = work.Records,
                Seconds = probe.Seconds,
                RecordBytes = workload.RecordBytes,
                CpuSeconds = probe.CpuSeconds - probe.JitSeconds,
                PeakBytes = probe.PeakBytes,
                PeakBytesMax = probe.PeakBytesMax,
                Latency = LatencySummary.Of(work.Latencies.Histogram),
                NeighbourLatency = (work as BesideNeighbour)?.NeighbourLatency,
                DiskFlushes = probe.DiskFlushes,
                ContextSwitches = probe.ContextSwitches,
                Counters = probe.Counters,
                RecordsVerified = verified,
                TopicReadySeconds = topic.ReadyAfter.TotalSeconds,
                LoadAverage = load,
            };
        }

        await Task.Delay(SettleTime);
        Native.SyncAll();
        return measurement with { ControlMs = Math.Max(control, DiskControl.MedianMs(controlDirectory)) };
    }

    /// <summary>Starts the profiler, which exits at or soon after the end of the measured phase.</summary>
    private static ChildProcess StartProfile(ISystemUnderTest system, SystemSpec spec, Workload workload, string folder)
    {
        var file = Path.Combine(
            Directory.CreateDirectory(folder).FullName,
            $"{spec.Kind}-{spec.Brokers}-{workload.Driver}-{workload.RecordBytes}-{workload.Partitions}-{workload.Level}.data"
        );
        var seconds = workload.Duration.TotalSeconds.ToString(CultureInfo.InvariantCulture);
        string[] sampling = ["-q", "-g", "-F", "499", "-p", string.Join(',', system.ProcessIds)];
        return new ProcessCommand(["perf", "record", .. sampling, "-o", file, "--", "sleep", seconds])
        {
            InheritsErrors = true,
        }.Start();
    }

    private static async Task<ILoad> CreateAsync(Workload workload, ISystemUnderTest system, Topic topic)
    {
        var load = Create(workload, system, topic);
        return workload.NeighbourRate > 0 ? await BesideNeighbour.CreateAsync(load, workload, system) : load;
    }

    private static ILoad Create(Workload workload, ISystemUnderTest system, Topic topic) =>
        workload.Driver switch
        {
            Driver.Client or Driver.Steady => new ClientProduce(workload, system, topic),
            Driver.Raw => new RawProduce(workload, topic),
            Driver.OpenLoop => new OpenLoop(workload, system, topic),
            Driver.Failover => new OpenLoop(workload, system, topic, workload.LingerMs),
            Driver.OneInFlight => new RawProduce(
                workload with
                {
                    Connections = 1,
                    InFlight = 1,
                    BatchBytes = 1,
                },
                topic
            ),
            Driver.Transactions => new TransactionLoad(workload, topic),
            Driver.CatchUp => new CatchUp(workload, topic),
            Driver.FanOut => new FanOut(workload, topic),
            _ => throw new ArgumentException($"{workload.Driver} needs no topic.", nameof(workload)),
        };
}

using System.Diagnostics;
using RaftLog.Chaos.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Chaos.Soak;

/// <summary>
/// Runs all features at once under faults. Nothing may be lost, the clients must recover from each fault, and the use
/// of memory, descriptors, threads, disks and the bucket must level off.
/// </summary>
internal sealed class SoakSuite(
    IReadOnlyList<string> broker,
    string storeProgram,
    TimeSpan duration,
    int seed,
    Verdict verdict
)
{
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(15);

    /// <summary>The first quarter of the run must outlast the retention.</summary>
    private static readonly TimeSpan LevellingMin = SoakCluster.Retention * 6;

    internal async Task RunAsync()
    {
        Console.WriteLine($"soak: {duration.TotalMinutes} minutes, seed {seed}");
        using var store = new StoreServer(storeProgram);
        await store.StartAsync();
        await using var cluster = new SoakCluster(broker, store);
        try
        {
            await cluster.StartAsync();
            await RunAsync(cluster, GaugesOf(cluster, store.Store));
        }
        catch (Exception e)
        {
            verdict.Abort(e);
        }

        if (verdict.HasFailed)
            cluster.Brokers.KeepWork();
    }

    private static Gauge[] GaugesOf(SoakCluster cluster, IObjectStore store)
    {
        var survivor = cluster.Brokers.ProcessOf(SoakFaults.Survivor).Id;
        return
        [
            new("memory (MiB)", 16, () => Task.FromResult(ProcessUsage.ResidentBytes(survivor) >> 20)),
            new("descriptors", 20, () => Task.FromResult<long>(ProcessUsage.Descriptors(survivor))),
            new("threads", 4, () => Task.FromResult<long>(ProcessUsage.Threads(survivor))),
            new("disk use (MiB)", 8, () =>
                Task.FromResult(BytesOf(cluster.Brokers.DataDir(SoakFaults.Survivor)) >> 20)
            ),
            new("bucket size (MiB)", 8, async () => (await ListAsync(store, "")).Sum() >> 20),
            new("objects", 50, async () => (await ListAsync(store, "")).Count),
        ];
    }

    /// <summary>The broker deletes files and folders meanwhile.</summary>
    private static long BytesOf(string folder)
    {
        while (true)
        {
            try
            {
                return new DirectoryInfo(folder)
                    .EnumerateFiles("*", SearchOption.AllDirectories)
                    .Sum(static file => file.Length);
            }
            catch (Exception e)
                when (e is FileNotFoundException or DirectoryNotFoundException && Directory.Exists(folder))
            {
                Polling.Moment();
            }
        }
    }

    /// <summary>Returns the size of each object.</summary>
    private static async Task<List<long>> ListAsync(IObjectStore store, string folder)
    {
        List<long> sizes = [];
        foreach (var child in await store.ListAsync(folder, CancellationToken.None))
            sizes.AddRange(child.IsFolder ? await ListAsync(store, folder + child.Name) : [child.Bytes]);
        return sizes;
    }

    /// <summary>
    /// Waits until everything that was sent so far has arrived, and any broker may fail. Returns null, or the obstacle.
    /// </summary>
    private static async Task<string?> AwaitRecoveryAsync(SoakCluster cluster, Workload[] workloads)
    {
        foreach (var (workload, sent) in Array.ConvertAll(workloads, static each => (each, each.Sent)))
        {
            if (
                !await Polling.UntilAsync(
                    () => Task.FromResult(workload.Arrived >= sent || workload.Finding is not null),
                    RecoveryMax
                )
            )
                return $"{workload.Claim}: stalled at {workload.Arrived} of {sent}";
        }

        using var http = new HttpClient();
        foreach (var url in cluster.Brokers.Running.Select(each => new Uri(cluster.Brokers.AdminOf(each), "restartz")))
        {
            var reasons = "";
            var isSafe = await Polling.UntilAsync(
                async () =>
                {
                    using var response = await http.GetAsync(url);
                    reasons = await response.Content.ReadAsStringAsync();
                    return response.IsSuccessStatusCode;
                },
                RecoveryMax
            );
            if (!isSafe)
                return $"{url}: {reasons}";
        }

        return cluster.Brokers.Running.Count < cluster.Brokers.Count ? "a broker has exited" : null;
    }

    private async Task RunAsync(SoakCluster cluster, Gauge[] gauges)
    {
        await using var pipeline = new PipelineWorkload(cluster.SourceClient, cluster.Client);
        await using var queue = new QueueWorkload(cluster);
        await using var churn = new ChurnWorkload(cluster);
        Workload[] workloads = [pipeline, queue, churn];
        foreach (var workload in workloads)
            await workload.StartAsync();

        var (faults, clock, count) = (new SoakFaults(cluster, new Random(seed)), Stopwatch.StartNew(), 0);
        var obstacle = await AwaitRecoveryAsync(cluster, workloads);
        for (
            ;
            clock.Elapsed < duration
                && obstacle is null
                && Array.TrueForAll(workloads, static each => each.Finding is null);
            count++
        )
        {
            var (began, fault) = (DateTime.UtcNow, await faults.InjectAsync());
            await Polling.HoldAsync(Calm, CancellationToken.None);
            obstacle = await AwaitRecoveryAsync(cluster, workloads);
            var samples = await Task.WhenAll(
                gauges.Select(static async gauge => $"{gauge.Name} {await gauge.SampleAsync()}")
            );
            Console.WriteLine($"  {began:T} {fault}; {string.Join(", ", samples)}");
        }

        await Task.WhenAll(workloads.Select(static each => each.StopWritingAsync())).WaitAsync(TieredCluster.WaitMax);
        obstacle ??= await AwaitRecoveryAsync(cluster, workloads);
        verdict.Check(
            "the cluster and its clients recover from every fault",
            obstacle is null,
            obstacle ?? $"{count} faults"
        );
        foreach (var each in workloads)
            verdict.Check(
                each.Claim,
                each is { Finding: null, Sent: > 0 } && each.Arrived == each.Sent,
                each.Finding ?? $"{each.Arrived} of {each.Sent}"
            );
        var wrongKeys = await pipeline.FindWrongKeysAsync();
        verdict.Check(
            "every key of the compacted topic has its last value",
            wrongKeys.Count == 0,
            $"{wrongKeys.Count} differ"
        );
        foreach (var gauge in gauges)
        {
            var (claim, medians) = ($"{gauge.Name} levels off", $"by quarter: {string.Join(", ", gauge.Medians)}");
            if (clock.Elapsed < LevellingMin)
                verdict.Skip(claim, $"needs {LevellingMin.TotalMinutes} minutes; {medians}");
            else
                verdict.Check(claim, gauge.HasLevelledOff, medians);
        }
    }
}

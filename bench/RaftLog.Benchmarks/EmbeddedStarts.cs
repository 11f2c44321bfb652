using System.Diagnostics;
using RaftLog.Client;
using RaftLog.Testing;

namespace RaftLog.Benchmarks;

/// <summary>The cost of starting an embedded broker for a test, in a warmed-up process.</summary>
internal static class EmbeddedStarts
{
    private const int WarmUps = 100;
    private const int Starts = 100;
    private const int AtOnce = 50;
    private const int Clusters = 20;

    internal static async Task PrintAsync()
    {
        for (var i = 0; i < WarmUps; i++)
            await StartAndStopAsync();
        var took = new List<double>();
        var cpu = CpuMs();
        for (var i = 0; i < Starts; i++)
            took.Add(await StartAndStopAsync());
        took.Sort();
        Console.WriteLine(
            $"start: median {took[Starts / 2]:F0} ms, 95 of 100 within {took[Starts * 95 / 100]:F0} ms, all within {took[^1]:F0} ms; start and stop take {(CpuMs() - cpu) / Starts:F0} ms of CPU"
        );

        using var process = Process.GetCurrentProcess();
        var (resident, threads) = (Settled(process), process.Threads.Count);
        var clock = Stopwatch.StartNew();
        var brokers = await Task.WhenAll(Enumerable.Range(0, AtOnce).Select(static _ => StartAsync()));
        var startedMs = clock.ElapsedMilliseconds;
        var (each, more) = ((Settled(process) - resident) / AtOnce >> 10, (process.Threads.Count - threads) / AtOnce);
        Console.WriteLine($"{AtOnce} at once: {startedMs} ms for all, {each} KiB and {more} threads for each");
        await Task.WhenAll(brokers.Select(static b => b.DisposeAsync().AsTask()));

        var clusters = new List<double>();
        for (var i = 0; i < Clusters; i++)
            clusters.Add(await StartClusterAndSendAsync());
        clusters.Sort();
        Console.WriteLine(
            $"three brokers: the first record is acknowledged {clusters[Clusters / 2]:F0} ms after the call (median), {clusters[^1]:F0} ms at most"
        );
    }

    private static Task<EmbeddedBroker> StartAsync() =>
        EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 3 } });

    private static async Task<double> StartAndStopAsync()
    {
        var clock = Stopwatch.StartNew();
        await using var broker = await StartAsync();
        return clock.Elapsed.TotalMilliseconds;
    }

    private static async Task<double> StartClusterAndSendAsync()
    {
        var clock = Stopwatch.StartNew();
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } });
        await using var client = new RaftLogClient(cluster.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "key", "value");
        return clock.Elapsed.TotalMilliseconds;
    }

    /// <summary>Resident bytes of the process after garbage collection.</summary>
    private static long Settled(Process process)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        process.Refresh();
        return process.WorkingSet64;
    }

    private static double CpuMs()
    {
        using var process = Process.GetCurrentProcess();
        return process.TotalProcessorTime.TotalMilliseconds;
    }
}

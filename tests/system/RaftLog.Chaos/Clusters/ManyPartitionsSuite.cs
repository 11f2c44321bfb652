using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Measures the resource usage of a thousand partitions with three replicas each, and the time until all have leaders
/// after topic creation and after a broker is killed. A partition counts as having a leader once it acknowledges a
/// produce request. Prints the results with the baseline disk latency, and asserts the time limits multiplied by the
/// slack.
/// </summary>
internal sealed class ManyPartitionsSuite(IReadOnlyList<string> broker, int partitions, double slack, Verdict verdict)
{
    private const string Topic = "many";
    private const int PartitionsPerRequestMax = 10_000;
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan IdleFor = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The wait after topic creation, for Raft groups to quiesce and the JIT to recompile hot methods.
    /// </summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(20);

    internal async Task RunAsync()
    {
        // For each connection attempt, the mesh would scan the brokers' thousands of file descriptors.
        using var cluster = new ChaosCluster(broker, 3, "logging.level=info") { BypassesMesh = true };
        await cluster.StartAllAsync();
        Console.WriteLine($"  fdatasync of 4 KiB before: {Quantiles.Of(DiskControl.Measure(cluster.Work))}");
        using var view = new ClusterView(cluster.Bootstrap, requestMsMax: (int)WaitMax.TotalMilliseconds);
        await using var producer = new EveryPartitionProducer(cluster.Bootstrap, Topic, partitions, WaitMax);

        var clock = Stopwatch.StartNew();
        var count = Math.Min(partitions, PartitionsPerRequestMax);
        await view.CreateTopicAsync(Topic, count, 3);
        while (count < partitions && view.WaitUntilWhole(Topic, 3, WaitMax))
        {
            Console.WriteLine(Text($"  {count} partitions are in sync after {clock.Elapsed.TotalSeconds:F0} s"));
            count = Math.Min(partitions, count + PartitionsPerRequestMax);
            await view.AddPartitionsAsync(Topic, count);
        }

        var created = clock.Elapsed;
        await producer.ProduceAsync();
        Judge("created and led", clock.Elapsed, 4, Text($"created in {created.TotalSeconds:F2} s"));
        if (!view.WaitUntilWhole(Topic, 3, WaitMax))
            throw new TimeoutException($"Not whole: {view.Describe(Topic)}");

        Idle(cluster);
        await LoseOneAsync(cluster, view, producer);
        Console.WriteLine($"  fdatasync of 4 KiB after: {Quantiles.Of(DiskControl.Measure(cluster.Work))}");
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private void Idle(ChaosCluster cluster)
    {
        var processes = cluster.Running.Select(i => cluster.ProcessOf(i).Id).ToList();
        Polling.Rest(Settling);
        var before = processes.Sum(ProcessUsage.CpuSeconds);
        var clock = Stopwatch.StartNew();
        Polling.Rest(IdleFor);
        var cores = (processes.Sum(ProcessUsage.CpuSeconds) - before) / clock.Elapsed.TotalSeconds;
        var resident = processes.Max(ProcessUsage.ResidentBytes);
        verdict.Check(
            Text($"idle, all brokers together use at most {0.05 * slack:F2} cores"),
            cores <= 0.05 * slack,
            Text($"{cores:F3} cores over {clock.Elapsed.TotalSeconds:F0} s")
        );
        verdict.Check(
            Text($"each broker holds at most {250 * slack:F0} MB"),
            resident <= 250e6 * slack,
            string.Join(
                ", ",
                processes.Select(p =>
                    Text($"{ProcessUsage.ResidentBytes(p) / 1e6:F0} MB, {ProcessUsage.Descriptors(p)} descriptors")
                )
            )
        );
    }

    private async Task LoseOneAsync(ChaosCluster cluster, ClusterView view, EveryPartitionProducer producer)
    {
        var victim =
            (view.Leaders(Topic) ?? throw new InvalidOperationException("No metadata."))
                .Values.GroupBy(l => l)
                .OrderByDescending(g => g.Count())
                .First()
                .Key - 1;
        var led = view.Leaders(Topic)!.Count(l => l.Value == victim + 1); // a metadata request just succeeded
        var clock = Stopwatch.StartNew();
        cluster.Kill(victim);
        await producer.ProduceAsync();
        Judge("led again after kill -9 of one broker", clock.Elapsed, 4, $"it led {led}");

        clock.Restart();
        await cluster.StartAsync(victim);
        var ready = clock.Elapsed;
        var isWhole = view.WaitUntilWhole(Topic, 3, WaitMax);
        var whole = clock.Elapsed;
        var comparison = ReplicaComparison.WhenSettled(cluster.DataDirs, WaitMax, IsOurs);
        Judge(
            "in sync and byte-equal after its return",
            clock.Elapsed,
            10,
            Text($"ready after {ready.TotalSeconds:F2} s, in sync after {whole.TotalSeconds:F2} s")
        );
        verdict.Check(
            "the returned replicas are byte-equal",
            isWhole && comparison.IsEqual && comparison.Replicas == 3 * partitions,
            $"{comparison.Replicas} replicas, {comparison.Differences.Count} differences{string.Concat(comparison.Differences.Take(5).Select(d => $"\n    {d}"))}"
        );
    }

    private static bool IsOurs(string folder) => folder.StartsWith(Topic + "-", StringComparison.Ordinal);

    private void Judge(string what, TimeSpan time, double seconds, string detail) =>
        verdict.Check(
            Text($"{partitions} partitions {what} in {seconds * slack:F0} s"),
            time.TotalSeconds <= seconds * slack,
            Text($"{time.TotalSeconds:F2} s, {detail}")
        );

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

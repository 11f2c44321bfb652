using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Confluent.Kafka;
using RaftLog.Chaos.Disks;
using RaftLog.Chaos.Histories;
using RaftLog.Protocol;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Throttles the disk of the controller, one of three brokers with default settings, to 1 MB/s, and in a second run
/// freezes it. The other brokers must take over, and the broker must report the fault and recover after it.
/// </summary>
internal sealed class SlowDiskSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "throughput";
    private const int Partitions = 6;
    private const int SlowBytesPerSecond = 1_000_000;

    /// <summary>10 MB/s in all: even half of one leader's share is more than the throttled disk can write.</summary>
    private const int RecordsPerSecond = 200;
    private const int PaddingBytes = 50_000;

    /// <summary>The first window ends 15 s after the fault. The others last until any write backlog is full.</summary>
    private const int Windows = 5;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HandoverMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ResponseMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromMinutes(3);

    private delegate DiskStall? Fault(ChaosCluster cluster, int victim, out string? problem);

    internal async Task RunAsync()
    {
        await RunAsync("a disk at 1 MB/s", static (cluster, victim, out problem) =>
            DiskStall.TryThrottle(cluster.DiskOf(victim), cluster.ProcessOf(victim).Id, SlowBytesPerSecond, out problem)
        );
        await RunAsync("a hung disk", static (cluster, victim, out problem) =>
            DiskStall.TryFreeze(cluster.DiskOf(victim), out problem)
        );
    }

    private async Task RunAsync(string what, Fault fault)
    {
        using var cluster = new ChaosCluster(broker, 3) { BypassesMesh = true };
        if (!cluster.TryMountDisks(out var problem))
        {
            verdict.Skip(what, problem);
            return;
        }

        await cluster.StartAllAsync();
        using var http = new HttpClient { Timeout = ResponseMax };
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 3);
        using var load = new ClusterLoad(
            cluster.Bootstrap,
            Topic,
            Partitions,
            producers: 1,
            RecordsPerSecond,
            paddingBytes: PaddingBytes
        );
        if (!Polling.Until(() => load.Acknowledged > 5 * RecordsPerSecond && view.IsSettled(Topic), RecoveryMax))
            throw new TimeoutException($"The preferred leaders accept no writes: {view.Describe(Topic)}");
        var normal = CountAcknowledgements(load);
        var victim = await FindControllerAsync(cluster, http);

        using (var stall = fault(cluster, victim, out problem))
        {
            if (stall is null)
            {
                verdict.Skip(what, problem!);
                return;
            }

            JudgeThroughput(what, load, normal);
            verdict.Check($"{what}: the broker leads no partition", !Leads(), view.Describe(Topic));
            await CheckAsync($"{what}: /readyz returns 503", () => IsReadyzAsync(HttpStatusCode.ServiceUnavailable));
            await CheckAsync($"{what}: the Kafka port responds to ApiVersions", () =>
                KafkaCall.IsServedAsync(cluster.BootstrapOf(victim), ApiKey.Produce)
            );
            await CheckAsync($"{what}: CreateTopics succeeds, although the broker was the controller", async () =>
            {
                await view.CreateTopicAsync("created", 3, 3);
                return true;
            });
        }

        var clock = Stopwatch.StartNew();
        verdict.Check(
            $"after {what}, the broker is ready, in sync and a leader again",
            await Polling.UntilAsync(
                async () => await IsReadyzAsync(HttpStatusCode.OK) && view.IsWhole(Topic, 3) && Leads(),
                RecoveryMax
            ),
            $"after {clock.Elapsed.TotalSeconds:F0} s; {view.Describe(Topic)}"
        );
        await load.StopAsync();
        load.ReadFinally();
        var report = LogChecker.Check(load.History.Events());
        verdict.Check(
            $"{what}: no record is lost, changed, duplicated or reordered",
            report.IsClean && load.ClientErrors == 0,
            $"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors {string.Join("; ", report.Findings.Take(5))}"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();

        bool Leads() => view.Leaders(Topic)?.ContainsValue(victim + 1) == true;

        async Task<bool> IsReadyzAsync(HttpStatusCode expected)
        {
            using var response = await http.GetAsync(new Uri(cluster.AdminOf(victim), "readyz"));
            return response.StatusCode == expected;
        }
    }

    private static async Task<int> FindControllerAsync(ChaosCluster cluster, HttpClient http)
    {
        var (route, overview) = (new Uri(cluster.AdminOf(0), "api/v1/overview"), default(JsonElement));
        return await Polling.UntilAsync(
            async () =>
                (overview = JsonElement.Parse(await http.GetStringAsync(route))).GetProperty("controller").ValueKind
                == JsonValueKind.Number,
            ResponseMax
        )
            ? overview.GetProperty("controller").GetInt32() - 1
            : throw new TimeoutException($"The cluster has no controller: {overview}");
    }

    /// <summary>Returns each partition's acknowledgements during the next window.</summary>
    private static int[] CountAcknowledgements(ClusterLoad load)
    {
        load.Gaps.Count();
        Polling.Rest(Window);
        return load.Gaps.Acknowledgements;
    }

    private void JudgeThroughput(string what, ClusterLoad load, int[] normal)
    {
        Polling.Rest(HandoverMax - Window);
        List<int> percentages =
        [
            .. Enumerable
                .Range(0, Windows)
                .Select(_ => CountAcknowledgements(load).Zip(normal, static (now, before) => 100 * now / before).Min()),
        ];
        verdict.Check(
            $"{what}: within {HandoverMax.TotalSeconds} s, every partition has half of its normal throughput, and keeps it",
            percentages.Min() >= 50,
            $"normally {normal.Sum() * (double)PaddingBytes / 1e6 / Window.TotalSeconds:F1} MB/s; the slowest partition in each {Window.TotalSeconds} s: {string.Join(", ", percentages)} %"
        );
    }

    private async Task CheckAsync(string claim, Func<Task<bool>> request)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            var holds = await request().WaitAsync(ResponseMax);
            verdict.Check(claim, holds, $"responded in {clock.ElapsedMilliseconds} ms");
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or IOException or KafkaException)
        {
            verdict.Check(claim, false, e.Message);
        }
    }
}

using System.Globalization;
using RaftLog.Chaos.Histories;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Tests replication factor 2 on three brokers. Each broker in turn is killed, is isolated, and loses its disk, while
/// idempotent producers write. Failover must finish in time, the broker must recover automatically, and no acknowledged
/// record may be lost. The slack multiplies the allowed gap; use 1 on an idle machine.
/// </summary>
internal sealed class OneLostSuite(IReadOnlyList<string> broker, int slack, Verdict verdict)
{
    private const string Topic = "two-replicas";
    private const int Brokers = 3;
    private const int Replicas = 2;

    // One partition for each ordered pair of brokers.
    private const int Partitions = 6;
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);
    private static readonly IReadOnlyList<int> All = [.. Enumerable.Range(0, Partitions)];

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, Brokers, "logging.level=info");
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, Replicas);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, Partitions, producers: 2, recordsPerSecond: 1000);
        using var http = new HttpClient { Timeout = StepMax };
        foreach (var lost in Enumerable.Range(0, Brokers))
        {
            await LoseAsync("killed", lost, () => cluster.Kill(lost), () => cluster.StartAsync(lost));
            var faults = new PartitionFaults(cluster, new Random(lost));
            await LoseAsync(
                "cut off",
                lost,
                () => faults.Begin(PartitionFaults.FromAllPeers, lost, out _),
                () =>
                {
                    faults.End();
                    return Task.CompletedTask;
                }
            );
            await LoseAsync("wiped", lost, () => Wipe(cluster, lost), () => cluster.StartAsync(lost));
        }

        await FinishAsync(cluster, load);
        if (verdict.HasFailed)
            cluster.KeepWork();

        async Task LoseAsync(string how, int lost, Action fault, Func<Task> repair)
        {
            if (!view.WaitUntilWhole(Topic, Replicas, StepMax))
                throw new TimeoutException($"Not whole before broker {lost + 1} is {how}: {view.Describe(Topic)}");
            string? obstacle = null;
            if (
                !await Polling.UntilAsync(
                    async () => (obstacle = await FindObstacleAsync(cluster, http)) is null,
                    StepMax
                )
            )
                throw new TimeoutException($"No broker could be spared before broker {lost + 1} is {how}: {obstacle}");
            load.Gaps.Restart();
            Polling.Until(() => load.Gaps.AllAcknowledged(All, 20), StepMax);
            load.Gaps.Restart();
            fault();
            var goesOn = Polling.Until(() => load.Gaps.AllAcknowledged(All, 200), StepMax);
            var gap = load.Gaps.Longest(All);
            verdict.Check(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"broker {lost + 1} is {how}: writes go on within {GapMax.TotalSeconds * slack} s"
                ),
                goesOn && gap <= GapMax * slack,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"longest gap {gap.TotalMilliseconds:F0} ms; {view.Describe(Topic)}"
                )
            );
            await repair();
            verdict.Check(
                $"broker {lost + 1}, which was {how}, is whole again by itself",
                view.WaitUntilWhole(Topic, Replicas, StepMax),
                view.Describe(Topic)
            );
        }
    }

    /// <summary>
    /// Returns null when the cluster can tolerate losing a broker. Metadata does not show witnesses, and if one is
    /// still unavailable, the next fault would be a double failure.
    /// </summary>
    private static async Task<string?> FindObstacleAsync(ChaosCluster cluster, HttpClient http)
    {
        foreach (var broker in Enumerable.Range(0, Brokers))
        {
            using var response = await http.GetAsync(new Uri(cluster.AdminOf(broker), "restartz"));
            if (!response.IsSuccessStatusCode)
                return $"broker {broker + 1}: {await response.Content.ReadAsStringAsync()}";
        }

        return null;
    }

    private static void Wipe(ChaosCluster cluster, int broker)
    {
        cluster.Kill(broker);
        cluster.Wipe(broker);
    }

    private async Task FinishAsync(ChaosCluster cluster, ClusterLoad load)
    {
        await load.StopAsync();
        load.ReadFinally();
        var report = LogChecker.Check(load.History.Events());
        verdict.Check(
            "nothing is lost, doubled, reordered or changed, and clients met no error",
            report.IsClean && report.Acknowledged > 5000 && load.ClientErrors == 0,
            string.Join(
                "; ",
                report
                    .Findings.Take(5)
                    .Select(f => f.ToString())
                    .Prepend($"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors")
            )
        );
        var comparison = ReplicaComparison.WhenSettled(cluster.DataDirs, StepMax);
        verdict.Check(
            "the two replicas of each partition are byte-equal",
            comparison.IsEqual && comparison.Replicas >= Replicas * Partitions,
            string.Join("; ", comparison.Differences.Take(5).Prepend($"{comparison.Replicas} replicas"))
        );
    }
}

using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Measures the longest gap between acknowledgements on the affected partitions when a leader is killed, is isolated
/// from its peers but not from clients, transfers one partition's leadership, or shuts down gracefully. Uses a client
/// with default settings, recreated for each fault, and a client that retries quickly. The slack multiplies the allowed
/// gap; use 1 on an idle machine.
/// </summary>
internal sealed class FailoverSuite(IReadOnlyList<string> broker, int kills, int slack, int replicas, Verdict verdict)
{
    private const string Topic = "failover";
    private const int Partitions = 12;
    private const int RecordsPerSecond = 1200;
    private const int Cuts = 10;
    private const int Transfers = 20;
    private const int Stops = 10;
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DisconnectDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TransferGapMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 3, "logging.level=info");
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, replicas);
        if (!view.WaitUntilWhole(Topic, replicas, RecoveryMax))
            throw new TimeoutException($"The topic is not whole: {view.Describe(Topic)}");

        var (fresh, quick) = (new List<TimeSpan>(), new List<TimeSpan>());
        var late = 0;
        for (var i = 0; i < kills; i++)
        {
            var (victim, _, freshGap, quickGap) = Measure(cluster, view, cluster.Kill);
            fresh.Add(freshGap);
            quick.Add(quickGap);
            Print($"kill {i + 1} of broker {victim + 1}", freshGap, quickGap);
            await cluster.StartAsync(victim);
            if (!view.WaitUntilWhole(Topic, replicas, RecoveryMax))
                late++;
        }

        JudgeGaps("kill -9 of a leader, default client", fresh);
        JudgeGaps("kill -9 of a leader, quick client", quick);
        verdict.Check("every killed broker came back into sync", late == 0, $"{late} did not");
        CutOffLeaders(cluster, view);
        await TransfersAsync(cluster, view);
        await StopsAsync(cluster, view);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    /// <summary>
    /// An isolated leader keeps responding to clients, which learn of the new leader from other brokers. If it leads
    /// every partition, a client may ask no other broker until the isolated one disconnects it (ADR 0008).
    /// </summary>
    private void CutOffLeaders(ChaosCluster cluster, ClusterView view)
    {
        var (fresh, quick, leadingAll) = (new List<TimeSpan>(), new List<TimeSpan>(), new List<TimeSpan>());
        for (var i = 0; i < Cuts; i++)
        {
            var faults = new PartitionFaults(cluster, new Random(i));
            var what = "";
            var (_, led, freshGap, quickGap) = Measure(cluster, view, victim =>
                faults.Begin(PartitionFaults.FromAllPeers, victim, out what)
            );
            (led == Partitions ? leadingAll : fresh).Add(freshGap);
            (led == Partitions ? leadingAll : quick).Add(quickGap);
            Print($"cut {i + 1}, {what}, leading {led}", freshGap, quickGap);
            faults.End();
            view.WaitUntilWhole(Topic, replicas, RecoveryMax);
        }

        JudgeGaps("a leader cut off from its peers, default client", fresh);
        JudgeGaps("a leader cut off from its peers, quick client", quick);
        if (leadingAll.Count > 0)
            JudgeGaps(
                "the leader of every partition cut off from its peers, both clients",
                leadingAll,
                DisconnectDelay
            );
    }

    /// <summary>
    /// Transfers each partition's leadership to a given broker under load; clients should hardly notice.
    /// </summary>
    private async Task TransfersAsync(ChaosCluster cluster, ClusterView view)
    {
        using var fresh = new GapClient(
            cluster.Bootstrap,
            Topic,
            Partitions,
            RecordsPerSecond / 2,
            GapClient.Defaults()
        );
        using var quick = new GapClient(cluster.Bootstrap, Topic, Partitions, RecordsPerSecond / 2, GapClient.Quick());
        var (freshGaps, quickGaps) = (new List<TimeSpan>(), new List<TimeSpan>());
        var failed = 0;
        for (var i = 0; i < Transfers; i++)
        {
            int[] partition = [i % Partitions];
            var leader = view.Leaders(Topic)?.GetValueOrDefault(partition[0], -1) ?? -1;
            var members = view.ReplicasOf(Topic, partition[0]);
            var next = members[(members.IndexOf(leader) + 1) % members.Count];
            Await(
                () => fresh.Gaps.AllAcknowledged(partition, 20) && quick.Gaps.AllAcknowledged(partition, 20),
                "a moment of peace"
            );
            fresh.Gaps.Restart();
            quick.Gaps.Restart();
            var problem = await Reassignment.MoveAsync(
                cluster,
                Topic,
                partition[0],
                [next, .. members.Where(b => b != next)]
            );
            await view.ElectPreferredAsync(Topic);
            if (
                problem.Length > 0
                || !Polling.Until(() => view.Leaders(Topic)?.GetValueOrDefault(partition[0]) == next, RecoveryMax)
            )
                failed++;
            fresh.Gaps.Count();
            quick.Gaps.Count();
            Await(
                () => fresh.Gaps.AllAcknowledged(partition, 40) && quick.Gaps.AllAcknowledged(partition, 40),
                $"transfer {i + 1}"
            );
            freshGaps.Add(fresh.Gaps.Longest(partition));
            quickGaps.Add(quick.Gaps.Longest(partition));
            Print(
                $"transfer {i + 1} of partition {partition[0]} from broker {leader} to {next}",
                freshGaps[^1],
                quickGaps[^1]
            );
        }

        verdict.Check("every transfer happened", failed == 0, $"{failed} did not");
        JudgeTransfers("one partition is handed over, default client", freshGaps);
        JudgeTransfers("one partition is handed over, quick client", quickGaps);
    }

    /// <summary>A graceful shutdown transfers all of the broker's leaderships.</summary>
    private async Task StopsAsync(ChaosCluster cluster, ClusterView view)
    {
        var (fresh, quick) = (new List<TimeSpan>(), new List<TimeSpan>());
        for (var i = 0; i < Stops; i++)
        {
            var (victim, _, freshGap, quickGap) = Measure(cluster, view, index => cluster.StopAsync(index).Wait());
            fresh.Add(freshGap);
            quick.Add(quickGap);
            Print($"orderly stop {i + 1} of broker {victim + 1}", freshGap, quickGap);
            await cluster.StartAsync(victim);
            view.WaitUntilWhole(Topic, replicas, RecoveryMax);
        }

        // These gaps include twelve concurrent leadership transfers and closing connections. A single transfer is
        // checked above.
        JudgeGaps("a broker stops in the orderly way, default client", fresh);
        JudgeGaps("a broker stops in the orderly way, quick client", quick);
    }

    private void JudgeGaps(string what, List<TimeSpan> gaps, TimeSpan extra = default)
    {
        var limit = (GapMax * slack) + extra;
        verdict.Check(
            $"{what}: at most {limit.TotalSeconds} s in every one of {gaps.Count}",
            gaps.Count > 0 && gaps.Max() <= limit,
            Quantiles.Of(gaps)
        );
    }

    private void JudgeTransfers(string what, List<TimeSpan> gaps) =>
        verdict.Check(
            $"{what}: p99 at most {TransferGapMax.TotalMilliseconds * slack} ms",
            Quantiles.At([.. gaps.Order()], 0.99) <= TransferGapMax * slack,
            Quantiles.Of(gaps)
        );

    private static void Print(string what, TimeSpan fresh, TimeSpan quick) =>
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {what}: default client {fresh.TotalMilliseconds:F0} ms, quick one {quick.TotalMilliseconds:F0} ms"
            )
        );

    /// <summary>Returns the index of the broker that leads the most partitions, and those partitions.</summary>
    private static (int Index, List<int> Partitions) MostLeading(ClusterView view)
    {
        var led = (view.Leaders(Topic) ?? throw new InvalidOperationException("No metadata."))
            .Where(l => l.Value > 0)
            .GroupBy(l => l.Value, l => l.Key)
            .OrderByDescending(g => g.Count())
            .First();
        return (led.Key - 1, [.. led]);
    }

    private static (int Victim, int Led, TimeSpan Fresh, TimeSpan Quick) Measure(
        ChaosCluster cluster,
        ClusterView view,
        Action<int> fault
    )
    {
        using var fresh = new GapClient(
            cluster.Bootstrap,
            Topic,
            Partitions,
            RecordsPerSecond / 2,
            GapClient.Defaults()
        );
        using var quick = new GapClient(cluster.Bootstrap, Topic, Partitions, RecordsPerSecond / 2, GapClient.Quick());
        var all = Enumerable.Range(0, Partitions).ToList();
        Await(() => fresh.Gaps.AllAcknowledged(all, 20) && quick.Gaps.AllAcknowledged(all, 20), "the clients' start");
        var (victim, led) = MostLeading(view);
        fresh.Gaps.Restart();
        quick.Gaps.Restart();
        fault(victim);
        Await(
            () => fresh.Gaps.AllAcknowledged(led, 20) && quick.Gaps.AllAcknowledged(led, 20),
            $"the loss of broker {victim + 1}"
        );

        // In-flight records may be acknowledged after the fault, so wait for enough further acknowledgements to be sure
        // that the gap has ended.
        var settled = Stopwatch.StartNew();
        SpinWait.SpinUntil(() => settled.Elapsed > TimeSpan.FromSeconds(2));
        return (victim, led.Count, fresh.Gaps.Longest(led), quick.Gaps.Longest(led));
    }

    private static void Await(Func<bool> condition, string after)
    {
        if (!SpinWait.SpinUntil(condition, RecoveryMax))
            throw new TimeoutException($"No acknowledgements {RecoveryMax.TotalSeconds} s after {after}.");
    }
}

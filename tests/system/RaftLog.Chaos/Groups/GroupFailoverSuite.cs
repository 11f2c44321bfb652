using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// Measures coordinator failover: the time from SIGKILL until every group has a successful OffsetFetch and
/// OffsetCommit, with all earlier commits intact. Runs once with the groups spread over 50 partitions, and once with
/// all groups in one partition, which the new coordinator must load in full.
/// </summary>
internal sealed class GroupFailoverSuite(
    IReadOnlyList<string> broker,
    int groups,
    int kills,
    int slack,
    Verdict verdict
)
{
    private const string Topic = "read-by-many";
    private const string OffsetsTopic = "__consumer_offsets";
    private const int Partitions = 10;
    private static readonly TimeSpan FailoverMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);

    internal async Task RunAsync()
    {
        await RunAsync(50);
        await RunAsync(1);
    }

    private async Task RunAsync(int offsetsPartitions)
    {
        using var cluster = new ChaosCluster(
            broker,
            3,
            string.Create(CultureInfo.InvariantCulture, $"groups.offsets.topic.num.partitions={offsetsPartitions}"),
            "logging.level=info"
        );
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 3);
        var many = new ManyGroups(cluster, Topic, Partitions, groups);
        await many.ServeAllAsync(static () => { }, RecoveryMax);
        var times = new List<TimeSpan>();
        var (wrong, unserved) = (0, 0);
        for (var i = 0; i < kills; i++)
        {
            Require(view);
            var victim = (await many.CoordinatorsAsync(RecoveryMax))
                .Values.GroupBy(static node => node)
                .OrderByDescending(static g => g.Count())
                .First();
            var clock = Stopwatch.StartNew();
            cluster.Kill(victim.Key - 1);
            var last = TimeSpan.Zero;
            var result = await many.ServeAllAsync(() => last = clock.Elapsed, RecoveryMax);
            (wrong, unserved) = (wrong + result.Wrong, unserved + result.Unserved);
            times.Add(last);
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"  kill {i + 1} of broker {victim.Key}, which coordinates {victim.Count()} groups: all {groups} are served after {last.TotalMilliseconds:F0} ms"
                )
            );
            await cluster.StartAsync(victim.Key - 1);
        }

        var where = string.Create(CultureInfo.InvariantCulture, $"{groups} groups in {offsetsPartitions} partitions");
        verdict.Check(
            $"{where}: served {FailoverMax.TotalSeconds * slack} s after the death of their coordinator",
            times.TrueForAll(t => t <= FailoverMax * slack),
            Quantiles.Of(times)
        );
        verdict.Check(
            $"{where}: every group was served and had what was committed",
            wrong == 0 && unserved == 0,
            $"{wrong} had not, {unserved} were not served"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private static void Require(ClusterView view)
    {
        if (!view.WaitUntilWhole(OffsetsTopic, 3, RecoveryMax))
            throw new TimeoutException($"Not all replicas are in sync: {view.Describe(OffsetsTopic)}");
    }
}

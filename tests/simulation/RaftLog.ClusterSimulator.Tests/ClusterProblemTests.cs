using System.Net;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Problems that no single broker can see in its own replicas.</summary>
public sealed class ClusterProblemTests
{
    [Fact]
    public Task A_partition_without_any_replica_has_a_metric() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("logs", 3);

            cluster.Kill(3);
            cluster.Wipe(3);
            await cluster.StartAsync(3);

            await ExportsAsync(cluster, "raftlog_cluster_offline_partitions 1");
            await ExportsAsync(cluster, """raftlog_cluster_problems{problem="leaderless",severity="error"} 1""");
        });

    [Fact]
    public Task A_broker_that_is_cut_off_exports_its_view_as_unconfirmed() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1, 2, 3);

            cluster.CutOff(3, [1, 2], TimeSpan.FromMinutes(10));

            await ExportsAsync(cluster, "raftlog_partitions_leader_unknown 1");
            await ExportsAsync(
                cluster,
                """raftlog_cluster_problems{problem="noController",severity="unconfirmed"} 1"""
            );
            await ExportsAsync(cluster, "raftlog_partitions_leaderless 0", times: 2);
            Assert.DoesNotMatch(
                "severity=\"error\"|\nraftlog_(partitions_leaderless|cluster_offline)",
                (await cluster[3].GetAsync("/metrics")).Text
            );
        });

    [Fact]
    public Task Differing_defaults_have_a_metric_until_they_agree() =>
        SimulateAsync(async () =>
        {
            const string Series = """raftlog_cluster_problems{problem="defaultsDiffer",severity="warning"} 1""";
            var cluster = await ScenarioCluster.FormedAsync(3);

            await cluster.StopAsync(2);
            await cluster.StartAsync(2, static options => options.TopicDefaults["retention.ms"] = "-1");
            await ExportsAsync(cluster, Series);

            await cluster.StopAsync(2);
            await cluster.StartAsync(2);
            await ExportsAsync(cluster, Series, times: 0);
        });

    [Fact]
    public Task A_restart_is_unsafe_while_another_brokers_disk_is_full() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var disk = cluster.DiskOf(2);
            await cluster.CreateAsync("orders", 1, 2, 3);

            disk.CapacityBytes = disk.UsedBytes + (disk.UsedBytes / 25);
            await EventuallyAsync(async () =>
                await cluster[3].GetAsync("/restartz") is (HttpStatusCode.ServiceUnavailable, var reasons)
                && reasons.Contains("the disk of broker 2 is full", StringComparison.Ordinal)
            );

            disk.CapacityBytes = null;
            await EventuallyAsync(async () => (await cluster[3].GetAsync("/restartz")).Status == HttpStatusCode.OK);
        });

    private static Task ExportsAsync(ScenarioCluster cluster, string line, int times = 1) =>
        EventuallyAsync(
            async () =>
            {
                var scrapes = await Task.WhenAll(cluster.Brokers.Select(static broker => broker.GetAsync("/metrics")));
                return scrapes.SelectMany(static scrape => scrape.Text.Split('\n')).Count(each => each == line)
                    == times;
            },
            line
        );
}

using System.Net;
using RaftLog.Simulation;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Problems that no single broker can see in its own replicas.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class ClusterProblemTests
{
    [Fact]
    public async Task A_partition_without_any_replica_has_a_metric()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await cluster.CreateAsync("logs", 3);

        await cluster.KillAsync(3);
        cluster.Wipe(3);
        await cluster.StartAsync(3);

        await ExportsAsync(cluster, "raftlog_cluster_offline_partitions 1");
        await ExportsAsync(cluster, """raftlog_cluster_problems{problem="leaderless",severity="error"} 1""");
    }

    [Fact]
    public async Task Differing_defaults_have_a_metric_until_they_agree()
    {
        const string Series = """raftlog_cluster_problems{problem="defaultsDiffer",severity="warning"} 1""";
        await using var cluster = await BrokerCluster.FormedAsync(3);

        await cluster.StopAsync(2);
        await cluster.StartAsync(2, static options => options.TopicDefaults["retention.ms"] = "-1");
        await ExportsAsync(cluster, Series);

        await cluster.StopAsync(2);
        await cluster.StartAsync(2);
        await ExportsAsync(cluster, Series, times: 0);
    }

    [Fact]
    public async Task A_restart_is_unsafe_while_another_brokers_disk_is_full()
    {
        var disk = new SimulatedDisk(2);
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 2 ? disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.CreateAsync("orders", 1, 2, 3);

        disk.CapacityBytes = disk.UsedBytes + (disk.UsedBytes / 25);
        await BrokerCluster.EventuallyAsync(async () =>
            await HealthTests.GetAsync(cluster[3], "/restartz") is (HttpStatusCode.ServiceUnavailable, var reasons)
            && reasons.Contains("the disk of broker 2 is full", StringComparison.Ordinal)
        );

        disk.CapacityBytes = null;
        await BrokerCluster.EventuallyAsync(async () =>
            (await HealthTests.GetAsync(cluster[3], "/restartz")).Status == HttpStatusCode.OK
        );
    }

    private static Task ExportsAsync(BrokerCluster cluster, string line, int times = 1) =>
        BrokerCluster.EventuallyAsync(
            async () =>
            {
                var scrapes = await Task.WhenAll(
                    cluster.Brokers.Select(static broker => HealthTests.GetAsync(broker, "/metrics"))
                );
                return scrapes.SelectMany(static scrape => scrape.Text.Split('\n')).Count(each => each == line)
                    == times;
            },
            line
        );
}

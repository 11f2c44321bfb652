namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Brokers that start with a clock that is a year ahead.</summary>
public sealed class WrongClockTests
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    [Fact]
    public Task A_leader_whose_clock_is_ahead_of_the_other_brokers_deletes_nothing_by_age() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            cluster.MachineOf(3).WallClockSkew = Year;
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.CreateAsync("orders", 3);
            using var client = cluster[3].Connect();
            await client.ProduceAsync("orders", BatchOf("a"));
            var host = cluster[3].Node.Host;

            await EventuallyAsync(() => !host.IsClockTrusted);
            await host.EnforceRetentionAsync();

            var status = Assert.Single(host.Partitions).Status;
            Assert.Equal((0, 1), (status.LogStartOffset.Value, status.HighWatermark.Value));
            Assert.True(cluster.Log.HasMessage("Time-based retention is paused on this broker"));
        });

    [Fact]
    public Task Brokers_that_outnumber_a_wrong_clock_trust_their_clocks() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StopAsync(3);
            cluster.MachineOf(3).WallClockSkew = Year;

            await cluster.StartAsync(3);

            await EventuallyAsync(() => cluster.Log.HasMessage("from the clocks of brokers 1, 2."));
            Assert.Equal([true, true, false], cluster.Brokers.Select(static broker => broker.Node.Host.IsClockTrusted));
        });

    [Fact]
    public Task Two_brokers_whose_clocks_differ_both_distrust_them() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(2);
            cluster.MachineOf(2).WallClockSkew = Year;

            await cluster.StartAllAsync(1, 2);

            await EventuallyAsync(() => cluster.Brokers.All(static broker => !broker.Node.Host.IsClockTrusted));
        });
}

using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Brokers that start with a clock that is a year ahead.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class WrongClockTests
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    [Fact]
    public async Task A_leader_whose_clock_is_ahead_of_the_other_brokers_deletes_nothing_by_age()
    {
        await using var cluster = new BrokerCluster(3) { ClockAhead = static id => id == 3 ? Year : TimeSpan.Zero };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.CreateAsync("orders", 3);
        using var client = await RawClient.ConnectAsync(cluster[3].KafkaEndpoints[0]);
        await client.ProduceAsync("orders", Batches.Of("a"));
        var host = cluster[3].Node.Host;

        await BrokerCluster.EventuallyAsync(() => !host.IsClockTrusted);
        await host.EnforceRetentionAsync();

        var status = Assert.Single(host.Partitions).Status;
        Assert.Equal((0, 1), (status.LogStartOffset.Value, status.HighWatermark.Value));
        Assert.True(cluster.Log.HasMessage("Time-based retention is paused on this broker"));
    }

    [Fact]
    public async Task Brokers_that_outnumber_a_wrong_clock_trust_their_clocks()
    {
        var ahead = TimeSpan.Zero;
        await using var cluster = new BrokerCluster(3) { ClockAhead = _ => ahead, IsSteady = true };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StopAsync(3);
        ahead = Year;

        await cluster.StartAsync(3);

        await BrokerCluster.EventuallyAsync(() => cluster.Log.HasMessage("from the clocks of brokers 1, 2."));
        Assert.Equal([true, true, false], cluster.Brokers.Select(static broker => broker.Node.Host.IsClockTrusted));
    }

    [Fact]
    public async Task Two_brokers_whose_clocks_differ_both_distrust_them()
    {
        await using var cluster = new BrokerCluster(2) { ClockAhead = static id => id == 2 ? Year : TimeSpan.Zero };

        await cluster.StartAllAsync(1, 2);

        await BrokerCluster.EventuallyAsync(() =>
            cluster.Brokers.All(static broker => !broker.Node.Host.IsClockTrusted)
        );
    }
}

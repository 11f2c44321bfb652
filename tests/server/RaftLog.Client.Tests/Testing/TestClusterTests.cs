using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Several brokers, some of which fail.</summary>
public sealed class TestClusterTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Producers_and_readers_outlive_the_leader()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(cluster.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "key", "before", ct: Cancel);

        var leader = await cluster.LeaderOfAsync("orders", cancellationToken: Cancel);
        await cluster[leader].CrashAsync();
        await producer.SendAsync("orders", "key", "without it", ct: Cancel);
        await cluster[leader].StartAgainAsync(Cancel);
        await producer.SendAsync("orders", "key", "with it", ct: Cancel);

        Assert.Equal(["before", "without it", "with it"], await ReadAsync(client));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task An_unknown_topic_partition_or_broker_gives_an_explicit_error()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, new() { Topics = { ["orders"] = 1 } }, Cancel);

        var topic = await Assert.ThrowsAsync<ArgumentException>(() =>
            cluster.LeaderOfAsync("ordres", cancellationToken: Cancel)
        );
        var partition = await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            cluster.LeaderOfAsync("orders", 1, Cancel)
        );
        var broker = Assert.Throws<ArgumentOutOfRangeException>(() => cluster[0]);
        Assert.Throws<ArgumentOutOfRangeException>("other", () => cluster.Cut(1, 2));
        Assert.Throws<ArgumentOutOfRangeException>("node", () => cluster.Isolate(2));

        Assert.StartsWith("There is no topic 'ordres'.", topic.Message, StringComparison.Ordinal);
        Assert.StartsWith(
            "Topic 'orders' has 1 partitions, counted from 0.",
            partition.Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith("Broker ids range from 1 to 1.", broker.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_is_replaced_and_comes_back()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(cluster.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "key", "before", ct: Cancel);

        cluster.Isolate(await cluster.LeaderOfAsync("orders", cancellationToken: Cancel));
        await producer.SendAsync("orders", "key", "meanwhile", ct: Cancel);
        cluster.Heal();
        await producer.SendAsync("orders", "key", "after", ct: Cancel);

        Assert.Equal(["before", "meanwhile", "after"], await ReadAsync(client));
    }

    [Fact]
    public async Task Acknowledged_records_survive_a_power_cut_of_all_brokers()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(cluster.BootstrapServers);
        await using (var producer = client.CreateProducer<string, string>())
            await producer.SendAsync("orders", "key", "kept", ct: Cancel);

        await Task.WhenAll(cluster.Brokers.Select(static b => b.CrashAsync()));
        await Task.WhenAll(cluster.Brokers.Select(static b => b.StartAgainAsync(Cancel)));

        Assert.Equal(["kept"], await ReadAsync(client));
    }

    private static async Task<List<string>> ReadAsync(RaftLogClient client)
    {
        await using var reader = client.CreateReader<string, string>("orders");
        var values = new List<string>();
        // The tests send no tombstones.
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, Cancel))
            values.Add(record.Value!);
        return values;
    }
}

using RaftLog.Client.Tests.Brokers;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Clusters;

/// <summary>Leader failover on three in-process brokers.</summary>
public class LeaderChangeTests
{
    private const int Partitions = 3;
    private const int Rounds = 2;
    private const int RecordsPerRound = 1000;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_are_written_once_and_in_order_while_leaders_die()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await using var client = new RaftLogClient(
            string.Join(',', cluster.Brokers.Select(static b => b.BootstrapServers))
        );
        await client.Admin.CreateTopicAsync(
            new NewTopic("t") { Partitions = Partitions, ReplicationFactor = 3 },
            ct: Ct
        );
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 1000 });
        var deliveries = new List<Delivery>();

        for (var round = 0; round < Rounds; round++)
        {
            var leader = await LeaderAsync(client);
            var kill = Task.CompletedTask;
            for (var i = 0; i < RecordsPerRound; i++)
            {
                if (i == RecordsPerRound / 2)
                    kill = cluster.KillAsync(leader);
                deliveries.Add(
                    await producer.EnqueueAsync("t", "k", deliveries.Count, new() { Partition = i % Partitions }, Ct)
                );
            }

            await kill;
            await producer.FlushAsync(Ct);
            await cluster.StartAsync(leader);
        }

        await using var reader = client.CreateReader<string, int>("t");
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(Enumerable.Range(0, deliveries.Count), records.Select(static r => r.Value).Order());
        foreach (var partition in records.GroupBy(static r => r.Partition))
            Assert.Equal(partition.Select(static r => r.Value).Order(), partition.Select(static r => r.Value));
        foreach (var record in records)
            Assert.Equal(record.Offset, (await deliveries[record.Value]).Offset);
    }

    [Fact]
    public async Task The_client_switches_from_an_unresponsive_leader_to_its_successor()
    {
        await using var cluster = new BrokerCluster(3);
        var proxies = Enumerable.Range(0, 3).Select(static _ => new FaultProxy()).ToList();
        await Task.WhenAll(
            proxies.Select(
                async (proxy, i) =>
                    proxy.Broker = (
                        await cluster.StartAsync(i + 1, o => o.Listeners[0].Advertised = proxy.Address)
                    ).KafkaEndpoints[0]
            )
        );
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = string.Join(',', proxies.Select(static d => d.Address)),
                RequestTimeout = TimeSpan.FromHours(1),
            }
        );
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1, ReplicationFactor = 3 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>(
            new() { DeliveryTimeout = TimeSpan.FromHours(2) }
        );
        await producer.SendAsync("t", "k", 0, ct: Ct);
        await using var reader = client.CreateReader<string, int>(
            "t",
            new() { FetchWaitMax = TimeSpan.FromMilliseconds(100) }
        );
        await using var records = reader.ReadAsync(Position.Earliest, ct: Ct).GetAsyncEnumerator(Ct);
        Assert.True(await records.MoveNextAsync());

        var leader = await LeaderAsync(client);
        proxies[leader - 1].IsFrozen = true;
        var end = client.Admin.ListOffsetsAsync("t", Position.End, Ct);
        var next = records.MoveNextAsync().AsTask();
        cluster.Network.Isolate(leader, [.. Enumerable.Range(1, 3).Where(i => i != leader)]);
        var sent = await producer.SendAsync("t", "k", 1, ct: Ct).AsTask().WaitAsync(BrokerCluster.WaitTimeout, Ct);

        Assert.Equal(1, sent.Offset);
        Assert.True(await next.WaitAsync(BrokerCluster.WaitTimeout, Ct));
        Assert.Equal(1, records.Current.Value);
        Assert.InRange((await end.WaitAsync(BrokerCluster.WaitTimeout, Ct))[0], 1, 2);
        foreach (var proxy in proxies)
            await proxy.DisposeAsync();
    }

    /// <summary>The first partition's leader, as soon as it has one.</summary>
    private static async Task<int> LeaderAsync(RaftLogClient client)
    {
        while (true)
        {
            var leader = (await client.Admin.DescribeTopicAsync("t", Ct)).Partitions[0].Leader;
            if (leader >= 0)
                return leader;
        }
    }
}

using RaftLog.Client.Tests.Brokers;
using RaftLog.Client.Tests.Consuming;
using RaftLog.Server.Configuration;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Clusters;

/// <summary>
/// A two-member group on three in-process brokers. Each broker crashes in turn, so partition leaders and the group
/// coordinator fail over.
/// </summary>
[Slow(SlowBecause.RealTime)]
public class ConsumerFailoverTests
{
    private const int Partitions = 6;
    private const int RecordsPerRound = 300;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_record_is_lost_to_a_group_while_leaders_and_its_coordinator_die()
    {
        await using var cluster = new BrokerCluster(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(id => cluster.StartAsync(id, Hurry)));
        await using var client = new RaftLogClient(
            string.Join(',', cluster.Brokers.Select(static b => b.BootstrapServers))
        );
        await client.Admin.CreateTopicAsync(
            new NewTopic("t") { Partitions = Partitions, ReplicationFactor = 3 },
            ct: Ct
        );
        await using var producer = client.CreateProducer<string, int>();
        var group = new GroupHistory();
        await using var first = client.CreateConsumer(group.Follow(new() { GroupId = "g", Topics = ["t"] }));
        await using var second = client.CreateConsumer(group.Follow(new() { GroupId = "g", Topics = ["t"] }));
        await using var reading = new Background(ct => group.ReadAsync(first, ct), ct => group.ReadAsync(second, ct));

        var sent = 0;
        for (var broker = 1; broker <= 3; broker++)
        {
            var kill = Task.CompletedTask;
            for (var i = 0; i < RecordsPerRound; i++)
            {
                if (i == RecordsPerRound / 2)
                    kill = cluster.KillAsync(broker);
                await producer.EnqueueAsync("t", "k", sent++, new() { Partition = i % Partitions }, Ct);
            }

            await kill;
            await producer.FlushAsync(Ct);
            await group.UntilAsync(() => group.Values.Count == sent, Ct);
            await cluster.StartAsync(broker, Hurry);
        }

        await first.DisposeAsync();
        await second.DisposeAsync();
        await using var next = client.CreateConsumer<string, int>(new() { GroupId = "g", Topics = ["t"] });
        for (var i = 0; i < Partitions; i++)
            await producer.SendAsync("t", "k", -1, new() { Partition = i }, Ct);
        Assert.All(await next.ReadAsync(Ct).Take(Partitions).ToListAsync(Ct), static r => Assert.Equal(-1, r.Value));
    }

    private static void Hurry(BrokerOptions options)
    {
        foreach (var (name, value) in BrokerUnderTest.GroupConfigs)
            options.Groups[name] = value;
    }
}

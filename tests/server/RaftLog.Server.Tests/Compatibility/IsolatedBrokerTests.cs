using Confluent.Kafka;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>A client whose only connection is to a broker that has lost contact with the other brokers.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class IsolatedBrokerTests
{
    [Fact]
    public async Task Producer_leaves_an_isolated_leader_and_finds_its_successor()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await TestCluster.StartAsync(cancellationToken: cancellation);
        await cluster.CreateTopicAsync("orders", cancellationToken: cancellation);
        var leader = await cluster.LeaderOfAsync("orders", cancellationToken: cancellation);
        using var producer = Client.Producer(cluster[leader].BootstrapServers);
        var message = new Message<byte[]?, byte[]?> { Value = [1] };
        await producer.ProduceAsync("orders", message, cancellation);

        cluster.Isolate(leader);

        Assert.Equal(
            PersistenceStatus.Persisted,
            (await producer.ProduceAsync("orders", message, cancellation)).Status
        );
    }
}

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

    [Fact]
    public async Task Consumer_starts_reading_after_its_group_had_no_coordinator()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await TestCluster.StartAsync(cancellationToken: cancellation);
        await cluster.CreateTopicAsync("orders", cancellationToken: cancellation);
        using var producer = Client.Producer(cluster.BootstrapServers);
        var written = await producer.ProduceAsync("orders", new() { Value = [1] }, cancellation);
        using var consumer = Client.Consumer(cluster.BootstrapServers);
        consumer.Committed([written.TopicPartition], Client.WaitMax);
        consumer.Commit([written.TopicPartitionOffset]);

        cluster.Isolate(1);
        cluster.Isolate(2);
        consumer.Assign(written.TopicPartition);

        // This outlasts the broker's wait for a coordinator.
        Assert.Null(consumer.Consume(TimeSpan.FromSeconds(8)));
        cluster.Heal();

        Assert.Equal(written.Offset, consumer.Consume(Client.WaitMax)?.Offset);
    }
}

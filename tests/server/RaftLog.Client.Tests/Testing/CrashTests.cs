using Confluent.Kafka;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Durability after a power failure.</summary>
public sealed class CrashTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_that_was_disposed_does_not_start_again()
    {
        var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await broker.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => broker.StartAgainAsync(Cancel));
    }

    [Fact]
    public async Task Records_that_were_acknowledged_survive_and_producers_go_on()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        var values = Enumerable.Range(0, 30).Select(static i => $"value-{i}").ToList();

        for (var round = 0; round < 3; round++)
        {
            var sending = SendAllAsync(producer, values.Skip(round * 10).Take(10));
            await broker.CrashAsync();
            await broker.StartAgainAsync(Cancel);
            await sending;
        }

        Assert.Equal(values, await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Unsynced_data_is_lost()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await broker.CreateTopicAsync(
            "fast",
            configs: new Dictionary<string, string> { ["raftlog.durability"] = "quorum-memory" },
            cancellationToken: Cancel
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("fast", "key", "first", ct: Cancel);
        broker.Faults.DiskDelay = TimeSpan.FromHours(1);
        await producer.SendAsync("fast", "key", "acknowledged from memory", ct: Cancel);

        await broker.CrashAsync();
        await broker.Faults.HealAsync();
        await broker.StartAgainAsync(Cancel);

        Assert.DoesNotContain("acknowledged from memory", await broker.ReadAsync("fast"));
    }

    [Fact]
    public async Task A_consumer_resumes_at_its_committed_offset()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one", "two", "three");
        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig
            {
                BootstrapServers = broker.BootstrapServers,
                GroupId = "billing",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        ).Build();
        consumer.Subscribe("orders");
        Assert.Equal("one", consumer.Consume(Cancel).Message.Value);
        consumer.Commit();
        consumer.Close();

        await broker.CrashAsync();
        await broker.StartAgainAsync(Cancel);

        using var successor = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = broker.BootstrapServers, GroupId = "billing" }
        ).Build();
        successor.Subscribe("orders");
        Assert.Equal("two", successor.Consume(Cancel).Message.Value);
        successor.Close();
    }

    private static async Task SendAllAsync(RaftLog.Client.Producer<string, string> producer, IEnumerable<string> values)
    {
        foreach (var value in values)
            await producer.SendAsync("orders", "key", value, ct: Cancel);
    }
}

using Confluent.Kafka;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Retention and expiry, tested by advancing the broker's clock.</summary>
public sealed class TimeTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_are_deleted_when_their_retention_expires()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1 }, TopicDefaults = { ["retention.ms"] = "604800000" } },
            Cancel
        );
        await broker.SendAsync("orders", "old");

        await broker.Time.AdvanceAsync(TimeSpan.FromDays(6));
        Assert.Equal(["old"], await broker.ReadAsync("orders"));
        await broker.Time.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Empty(await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_retention_of_seconds_is_over_after_seconds()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1 }, TopicDefaults = { ["retention.ms"] = "60000" } },
            Cancel
        );
        await broker.SendAsync("orders", "old");

        await broker.Time.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.Empty(await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Advancing_the_clock_by_a_year_does_not_disturb_clients()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1 }, TopicDefaults = { ["retention.ms"] = "-1" } },
            Cancel
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();

        for (var month = 0; month < 12; month++)
        {
            await producer.SendAsync("orders", "key", $"month {month}", ct: Cancel);
            await broker.Time.AdvanceAsync(TimeSpan.FromDays(31));
        }

        Assert.Equal(12, (await broker.ReadAsync("orders")).Count);
    }

    [Fact]
    public async Task Records_can_be_stamped_by_the_brokers_clock()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        await broker.CreateTopicAsync(
            "audit",
            configs: new Dictionary<string, string> { ["message.timestamp.type"] = "LogAppendTime" },
            cancellationToken: Cancel
        );
        await broker.Time.AdvanceAsync(TimeSpan.FromDays(1000));
        var before = broker.Time.GetUtcNow().AddSeconds(-1);
        await broker.SendAsync("audit", "stamped");

        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var reader = client.CreateReader<string, string>("audit");
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, Cancel))
            Assert.True(record.Timestamp >= before);
    }

    [Fact]
    public async Task A_member_that_died_is_replaced_when_its_session_is_over()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "one");

        // A closed static member stays in the group until its session times out, like a crashed member.
        var first = Consumer(broker, "one");
        first.Subscribe("orders");
        Assert.Equal("one", first.Consume(Cancel).Message.Value);
        first.Close();
        first.Dispose();
        using var second = Consumer(broker, "two");
        second.Subscribe("orders");
        var consumed = Task.Run(() => second.Consume(Cancel).Message.Value, Cancel);
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = broker.BootstrapServers }
        ).Build();
        await Waiting.UntilAsync(async () =>
            (await admin.DescribeConsumerGroupsAsync(["billing"])).ConsumerGroupDescriptions[0].State
            == ConsumerGroupState.PreparingRebalance
        );

        await broker.Time.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("one", await consumed);
        second.Close();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Committed_offsets_expire(bool afterRestart)
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1 }, TopicDefaults = { ["retention.ms"] = "-1" } },
            Cancel
        );
        await broker.SendAsync("orders", "one", "two");
        using (var consumer = Consumer(broker, instance: null))
        {
            consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
            consumer.Consume(Cancel);
            consumer.Commit();
        }

        Assert.Equal(1, Committed(broker));
        if (afterRestart)
        {
            await broker.StopAsync();
            await broker.StartAgainAsync(Cancel);
        }

        await broker.Time.AdvanceAsync(TimeSpan.FromDays(8));

        Assert.Equal(Offset.Unset, Committed(broker));
    }

    private static Offset Committed(EmbeddedBroker broker)
    {
        using var consumer = Consumer(broker, instance: null);
        return consumer.Committed([new TopicPartition("orders", 0)], TimeSpan.FromSeconds(30))[0].Offset;
    }

    private static IConsumer<string, string> Consumer(EmbeddedBroker broker, string? instance) =>
        new ConsumerBuilder<string, string>(
            new ConsumerConfig
            {
                BootstrapServers = broker.BootstrapServers,
                GroupId = "billing",
                GroupInstanceId = instance,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        ).Build();
}

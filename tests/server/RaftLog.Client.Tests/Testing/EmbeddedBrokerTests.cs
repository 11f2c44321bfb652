using Confluent.Kafka;
using Confluent.Kafka.Admin;
using RaftLog.Server;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>A broker as the tests of an application use it.</summary>
public sealed class EmbeddedBrokerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_starts_with_one_line_of_code()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 3 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);

        var topic = await client.Admin.DescribeTopicAsync("orders", Cancel);

        Assert.Equal(3, topic!.Partitions.Count);
        await broker.SendAsync("orders", "one", "two");
        Assert.Equal(["one", "two"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Other_clients_of_Kafka_work_too()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = broker.BootstrapServers }
        ).Build();

        var sent = await producer.ProduceAsync(
            "made-by-asking",
            new Message<string, string> { Key = "a", Value = "b" },
            Cancel
        );

        Assert.Equal(0, sent.Offset.Value);
        Assert.Equal(["b"], await broker.ReadAsync("made-by-asking"));
    }

    [Theory]
    [InlineData("12345")]
    [InlineData("12345ms")]
    public async Task Topics_have_the_configs_they_are_created_with(string retention)
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { TopicDefaults = { ["retention.ms"] = retention } },
            Cancel
        );
        await broker.CreateTopicAsync(
            "compacted",
            partitions: 2,
            new Dictionary<string, string> { ["cleanup.policy"] = "compact" },
            Cancel
        );

        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = broker.BootstrapServers }
        ).Build();
        var described = await admin.DescribeConfigsAsync([
            new ConfigResource { Type = ResourceType.Topic, Name = "compacted" },
        ]);

        Assert.Equal("compact", described[0].Entries["cleanup.policy"].Value);
        Assert.Equal("12345", described[0].Entries["retention.ms"].Value);
    }

    [Fact]
    public async Task An_invalid_topic_is_rejected_with_the_reason()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);

        var rejected = await Assert.ThrowsAsync<ArgumentException>(() =>
            broker.CreateTopicAsync(
                "a",
                configs: new Dictionary<string, string> { ["retention.msx"] = "1" },
                cancellationToken: Cancel
            )
        );
        Assert.Contains("retention.ms", rejected.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            EmbeddedBroker.StartAsync(new() { Topics = { ["no spaces"] = 1 } }, Cancel)
        );
        await Assert.ThrowsAsync<BrokerStartException>(() =>
            EmbeddedBroker.StartAsync(new() { TopicDefaults = { ["retention.msx"] = "1" } }, Cancel)
        );
    }

    [Fact]
    public async Task Fifty_brokers_run_in_one_process()
    {
        var brokers = await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(static i => EmbeddedBroker.StartAsync(new() { Topics = { [$"topic-{i}"] = 1 } }, Cancel))
        );

        Assert.Equal(50, brokers.Select(static b => b.BootstrapServers).Distinct().Count());
        await Task.WhenAll(brokers.Select(static (broker, i) => broker.SendAsync($"topic-{i}", $"value-{i}")));
        Assert.Equal(["value-49"], await brokers[49].ReadAsync("topic-49"));
        await Task.WhenAll(brokers.Select(static b => b.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Data_in_a_folder_outlive_the_broker()
    {
        var folder = Directory.CreateTempSubdirectory("raftlog-testing-");
        try
        {
            var options = new EmbeddedBrokerOptions { DataDirectory = folder.FullName, Topics = { ["orders"] = 1 } };
            await using (var first = await EmbeddedBroker.StartAsync(options, Cancel))
                await first.SendAsync("orders", "kept");

            await using var second = await EmbeddedBroker.StartAsync(options, Cancel);

            Assert.Equal(["kept"], await second.ReadAsync("orders"));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_broker_that_was_stopped_comes_back_at_its_address()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        var address = broker.BootstrapServers;
        await broker.SendAsync("orders", "before");
        await broker.StopAsync();
        await broker.StopAsync();

        await broker.StartAgainAsync(Cancel);

        await Assert.ThrowsAsync<InvalidOperationException>(() => broker.StartAgainAsync(Cancel));
        Assert.Equal(address, broker.BootstrapServers);
        Assert.Equal(["before"], await broker.ReadAsync("orders"));
    }
}

using Confluent.Kafka;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Compiles and runs the code in docs/clients/from-confluent-kafka.md, verbatim.</summary>
public sealed class FromConfluentTests
{
    [Fact]
    public async Task Both_clients_write_a_record()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        var servers = broker.BootstrapServers;
#pragma warning disable xUnit1051 // The code must match the docs, which pass no test cancellation token.
        {
            using var producer = new ProducerBuilder<string, string>(
                new ProducerConfig { BootstrapServers = servers }
            ).Build();
            var written = await producer.ProduceAsync(
                "orders",
                new Message<string, string> { Key = "o-1", Value = "one coffee" }
            );
            Assert.Equal(0, written.Offset.Value);
        }

        {
            await using var client = new RaftLogClient(servers);
            await using var producer = client.CreateProducer<string, string>();
            var written = await producer.SendAsync("orders", "o-1", "one coffee");
            Assert.Equal(1, written.Offset);
        }
#pragma warning restore xUnit1051
    }

    [Fact]
    public async Task Both_clients_resume_at_the_committed_offset_of_their_group()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        var servers = broker.BootstrapServers;
        await broker.SendAsync("orders", "one coffee", "two teas");
        var billed = new List<string?>();

        await ThroughOneRecordAsync(
            async (ct, BillAsync) =>
            {
                using var consumer = new ConsumerBuilder<string, string>(
                    new ConsumerConfig
                    {
                        BootstrapServers = servers,
                        GroupId = "billing",
                        AutoOffsetReset = AutoOffsetReset.Earliest,
                        EnableAutoOffsetStore = false,
                    }
                ).Build();
                consumer.Subscribe("orders");
                try
                {
                    while (true)
                    {
                        var result = consumer.Consume(ct); // blocks the thread
                        await BillAsync(result.Message.Value);
                        consumer.StoreOffset(result);
                    }
                }
                finally
                {
                    consumer.Close();
                }
            }
        );
        await using var client = new RaftLogClient(servers);
        await ThroughOneRecordAsync(
            async (ct, BillAsync) =>
            {
                await using var consumer = client.CreateConsumer<string, string>(
                    new() { GroupId = "billing", Topics = ["orders"] }
                );
                await foreach (var record in consumer.ReadAsync(ct))
                    await BillAsync(record.Value);
            }
        );

        Assert.Equal(["one coffee", "two teas"], billed);

        // Stops consuming after one record is processed.
        async Task ThroughOneRecordAsync(Func<CancellationToken, Func<string?, Task>, Task> read)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Run(() => read(end.Token, order =>
                    {
                        billed.Add(order);
                        return end.CancelAsync();
                    })));
        }
    }

    [Fact]
    public void The_page_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "docs/clients/from-confluent-kafka.md",
            "tests/server/RaftLog.Client.Tests/Testing/FromConfluentTests.cs"
        );
}

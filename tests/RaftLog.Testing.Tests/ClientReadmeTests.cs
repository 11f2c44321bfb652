using System.Text.Json.Serialization;
using RaftLog.Client;

namespace RaftLog.Testing.Tests;

/// <summary>The code of the client's README, line by line, as it is compiled and run here.</summary>
public sealed class ClientReadmeTests
{
    [Fact]
    public async Task Code_that_produces_works()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();

#pragma warning disable xUnit1051 // Readers should see what matters.
        for (var i = 0; i < 10_000; i++)
            await producer.EnqueueAsync("numbers", $"n-{i}", $"{i}"); // waits only while the client's memory is full
        await producer.FlushAsync(); // throws if one of them could not be delivered

        await client.Admin.CreateTopicAsync(new("events") { Partitions = 6, Config = { ["retention.ms"] = "3600000" } }, ifNotExists: true);

        await using var orders = client.CreateProducer<string, Order>(new() { ValueSerializer = Serdes.Json(AppJson.Default.Order) });
        await orders.SendAsync("orders", "o-1", new Order("one coffee"));
#pragma warning restore xUnit1051

        Assert.Equal(10_000, (await broker.ReadAsync("numbers")).Count);
        Assert.Equal(["""{"What":"one coffee"}"""], await broker.ReadAsync("orders"));
        Assert.Equal(6, (await client.Admin.DescribeTopicAsync("events", TestContext.Current.CancellationToken)).Partitions.Count);
    }

    [Fact]
    public async Task Code_that_consumes_works()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        await broker.SendAsync("greetings", "hello");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var ct = end.Token;
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "billing", Topics = ["greetings"] });
        async ValueTask BillAsync(string? greeting, CancellationToken token)
        {
            Assert.Equal("hello", greeting);
            await end.CancelAsync();
        }

        await using var reader = client.CreateReader<string, string>("greetings");
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, ct))
            Console.WriteLine($"{record.Partition}/{record.Offset}: {record.Value}");

        var next = new Dictionary<int, long>();
        await foreach (var record in reader.ResumeAsync(next, until: Position.End, ct)) // a Dictionary<int, long>, which the reader updates
            Console.WriteLine(record.Value);
        Assert.Equal([1], next.Values);

        var consuming = async () =>
        {
            await consumer.RunAsync(
                async (record, token) => await BillAsync(record.Value, token), // many at once, those of one key in order
                new() { MaxConcurrency = 64 }, ct);
        };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(consuming);
        Assert.True(end.IsCancellationRequested);
    }

    [Fact]
    public async Task Code_for_transactions_works()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var ct = end.Token;
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["invoices"] = 1 } }, ct);
        await using var client = new RaftLogClient(broker.BootstrapServers);

        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "billing-1" });
        await using (var transaction = await producer.BeginTransactionAsync(ct)) // leaving without a commit aborts
        {
            await transaction.EnqueueAsync("orders", "o-1", "one coffee", ct: ct);
            await transaction.As<string, int>().EnqueueAsync("stock", "coffee", -1, ct: ct);
            await transaction.CommitAsync(ct);
        }

        async Task BillAsync()
        {
            await producer.InitTransactionsAsync(ct); // ends what the last run left open
            await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "billing", Topics = ["orders"], AckMode = AckMode.Transactional });
            await foreach (var batch in consumer.ReadBatchesAsync(ct))
            {
                try
                {
                    await using var transaction = await producer.BeginTransactionAsync(ct);
                    foreach (var order in batch)
                        await transaction.EnqueueAsync("invoices", order.Key!, $"invoice for {order.Value}", ct: ct);
                    await transaction.SendOffsetsAsync(batch, ct);
                    await transaction.CommitAsync(ct);
                }
                catch (RaftLogException e) when (!e.IsFatal)
                {
                    Console.Error.WriteLine(e.Message); // what is not committed comes again
                }
            }
        }

        var billing = BillAsync();
        await Waiting.UntilAsync(async () => await broker.ReadAsync("invoices") is ["invoice for one coffee"]);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => billing);
    }

    [Fact]
    public async Task Code_for_TLS_and_SASL_works()
    {
        const string password = "secret";

        await using var client = new RaftLogClient(new RaftLogClientOptions
        {
            BootstrapServers = "node1:9093",
            Tls = new() { CaFile = "certs/ca.pem" },                                          // CertificateFile and KeyFile for mutual TLS
            Sasl = new() { Mechanism = SaslMechanism.ScramSha512, Username = "billing", Password = password },
        });

        Assert.Null(client.ClusterId); // connects when it is first used
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns("clients/RaftLog.Client/README.md", "tests/RaftLog.Testing.Tests/ClientReadmeTests.cs");
}

public sealed record Order(string What);

[JsonSerializable(typeof(Order))]
public sealed partial class AppJson : JsonSerializerContext;

using System.Buffers;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Compiles and runs the code in the client's README, verbatim.</summary>
public sealed class ClientReadmeTests
{
    [Fact]
    public async Task Code_that_produces_works()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>(
            new()
            {
                Partitioner = PartitionerKind.Crc32,
                // optional; null leaves the choice to Partitioner
                CustomPartitioner = (topic, key, hasKey, partitionCount) => key.StartsWith("vip-"u8) ? 0 : null,
            }
        );

#pragma warning disable xUnit1051 // The code must match the docs, which pass no test cancellation token.
        for (var i = 0; i < 10_000; i++)
            await producer.EnqueueAsync("numbers", $"n-{i}", $"{i}"); // waits only while the client's memory is full
        await producer.FlushAsync(); // throws if one of them could not be delivered

        await client.Admin.CreateTopicAsync(
            new("events") { Partitions = 6, Config = { ["retention.ms"] = "3600000" } },
            ifNotExists: true
        );

        await using var orders = client.CreateProducer<string, Order>(new() { ValueSerializer = Serdes.Json<Order>() });
        await orders.SendAsync("orders", "o-1", new Order("one coffee"));
#pragma warning restore xUnit1051

        var ct = TestContext.Current.CancellationToken;
        await producer.SendAsync(
            "greetings",
            "en",
            "hello",
            new() { Headers = [RecordHeaders.Text("source", "shop")] },
            ct
        );
        await using var greetings = client.CreateReader<string, string>("greetings");
        var greeting = await greetings.ReadAsync(Position.Earliest, until: Position.End, ct).SingleAsync(ct);
        Assert.Equal("shop", greeting.Headers.GetText("source"));
        Assert.Equal(0, (await producer.SendAsync("events", "vip-1", "hello", ct: ct)).Partition);

        var versioned = new VersionedText(static (_, _) => Task.FromResult("1"));
        await using var notes = client.CreateProducer<string, string>(new() { ValueSerializer = versioned });
        await notes.SendAsync("notes", "n-1", "no sugar", ct: ct);
        await using var noteReader = client.CreateReader<string, string>(
            "notes",
            new() { ValueDeserializer = versioned }
        );
        var note = await noteReader.ReadAsync(Position.Earliest, until: Position.End, ct).SingleAsync(ct);
        Assert.Equal("no sugar", note.Value);

        await using var generated = client.CreateReader<string, Order>(
            "orders",
            new() { ValueDeserializer = Serdes.Json(AppJson.Default.Order) }
        );
        var order = await generated.ReadAsync(Position.Earliest, until: Position.End, ct).SingleAsync(ct);
        Assert.Equal(new Order("one coffee"), order.Value);

        Assert.Equal(10_000, (await broker.ReadAsync("numbers")).Count);
        Assert.Equal(["""{"What":"one coffee"}"""], await broker.ReadAsync("orders"));
        Assert.Equal(
            6,
            (await client.Admin.DescribeTopicAsync("events", TestContext.Current.CancellationToken)).Partitions.Count
        );
    }

    [Fact]
    public async Task Code_that_consumes_works()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        await broker.SendAsync("greetings", "hello");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var ct = end.Token;
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var consumer = client.CreateConsumer<string, string>(
            new() { GroupId = "billing", Topics = ["greetings"] }
        );
        async ValueTask BillAsync(string? greeting, CancellationToken token)
        {
            Assert.Equal("hello", greeting);
            await end.CancelAsync();
        }

        await using var reader = client.CreateReader<string, string>("greetings");
        await foreach (var record in reader.ReadAsync(Position.Earliest, until: Position.End, ct))
            Console.WriteLine($"{record.Partition}/{record.Offset}: {record.Value}");

        var next = new Dictionary<int, long>();
        // a Dictionary<int, long>, which the reader updates
        await foreach (var record in reader.ResumeAsync(next, until: Position.End, ct))
            Console.WriteLine(record.Value);
        Assert.Equal([1], next.Values);

        var consuming = async () =>
        {
            await consumer.RunAsync(
                // many at once, those of one key in order
                async (record, token) => await BillAsync(record.Value, token),
                new() { MaxConcurrency = 64 },
                ct
            );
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
            await using var consumer = client.CreateConsumer<string, string>(
                new()
                {
                    GroupId = "billing",
                    Topics = ["orders"],
                    AckMode = AckMode.Transactional,
                }
            );
            await foreach (var batch in consumer.ReadBatchesAsync(ct))
            {
                try
                {
                    await using var transaction = await producer.BeginTransactionAsync(ct);
                    foreach (var order in batch)
                        await transaction.EnqueueAsync("invoices", order.Key, $"invoice for {order.Value}", ct: ct);
                    await transaction.SendOffsetsAsync(batch, ct);
                    await transaction.CommitAsync(ct);
                }
                catch (RaftLogException e) when (!e.IsFatal)
                {
                    Console.Error.WriteLine(e.Message); // an uncommitted batch is delivered again
                }
            }
        }

        var billing = BillAsync();
        await Waiting.UntilAsync(async () => await broker.ReadAsync("invoices") is ["invoice for one coffee"]);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => billing);
    }

    [Fact]
    public async Task Code_for_batches_seeks_and_errors_works()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Topics =
                {
                    ["orders"] = 1,
                    ["stock"] = 1,
                    ["stock.dead"] = 1,
                    ["invoices-failed"] = 1,
                },
            },
            ct
        );
        var (servers, loggerFactory) = (broker.BootstrapServers, NullLoggerFactory.Instance);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = servers, LoggerFactory = loggerFactory }
        );
        await broker.SendAsync("orders", new string('x', 2000), "one coffee");

        await CollectBatchesAsync(client, ct);
        await SeekOnAssignmentAsync(client, ct);
        await SkipPoisonRecordAsync(broker, client, ct);
        await ReplaceLargeOutputAsync(broker, client, ct);
        await ResumeAfterRetentionAsync(client, ct); // last, because it deletes an order
    }

    [Fact]
    public async Task Code_for_mocks_works()
    {
        var batch = new ConsumedBatch<string, string>([new("orders", partition: 0, offset: 7, "o-1", "one coffee")]);
        // or pass a task, for a pending or failed record
        var delivery = new Delivery(new RecordMetadata("orders", 0, 42));
        var failure = new RaftLogException(ErrorCode.TopicAuthorizationFailed, "not allowed");

        Assert.Equal(7, Assert.Single(batch).Offset);
        Assert.Equal(42, (await delivery).Offset);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, failure.ErrorCode);
    }

    [Fact]
    public async Task Code_for_OIDC_works()
    {
        const string secret = "secret";

        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = "node1:9093",
                Tls = new(),
                Sasl = new()
                {
                    Mechanism = SaslMechanism.OAuthBearer,
                    Oidc = new()
                    {
                        TokenEndpoint = new Uri("https://login.example.com/oauth2/token"),
                        ClientId = "billing",
                        ClientSecret = secret,
                        Scope = "kafka",
                    },
                },
            }
        );

        Assert.Null(client.ClusterId); // connects when it is first used
    }

    [Fact]
    public async Task Code_for_TLS_and_SASL_works()
    {
        const string password = "secret";

        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = "node1:9093",
                // CertificateFile and KeyFile for mutual TLS
                Tls = new() { CaFile = "certs/ca.pem" },
                Sasl = new()
                {
                    Mechanism = SaslMechanism.ScramSha512,
                    Username = "billing",
                    Password = password,
                },
            }
        );

        Assert.Null(client.ClusterId); // connects when it is first used
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "clients/RaftLog.Client/README.md",
            "tests/server/RaftLog.Client.Tests/Testing/ClientReadmeTests.cs"
        );

    private static async Task CollectBatchesAsync(RaftLogClient client, CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "billing",
                Topics = ["orders"],
                RetryIndefinitely = true,
            }
        );
        var saved = 0;
        async Task SaveAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken token)
        {
            token.ThrowIfCancellationRequested();
            saved += records.Count;
            if (saved == 2)
                await end.CancelAsync();
        }

        async Task CollectAsync(CancellationToken ct)
        {
            await foreach (
                var batch in consumer.CollectBatchesAsync(
                    new() { MaxRecords = 500, MaxWait = TimeSpan.FromMilliseconds(100) },
                    ct
                )
            )
                await SaveAsync(batch, ct);
        }

        async Task PrintLagAsync(CancellationToken ct)
        {
            foreach (var (partition, lag) in await consumer.GetLagAsync(ct))
                Console.WriteLine($"{partition}: {lag.Lag} behind offset {lag.EndOffset}");
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CollectAsync(end.Token));
        await PrintLagAsync(cancel);

        Assert.Equal(2, saved);
        Assert.Equal(2, Assert.Single(await consumer.GetLagAsync(cancel)).Value.EndOffset);
    }

    private static async Task SeekOnAssignmentAsync(RaftLogClient client, CancellationToken ct)
    {
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "dashboard",
                Topics = ["orders"],
                OnPartitionsAssigned = async (change, token) =>
                    await change.SeekAsync("orders", Position.AtTime(DateTimeOffset.UtcNow.AddHours(-1)), token),
            }
        );

        Assert.Equal(0, (await consumer.ReadAsync(ct).FirstAsync(ct)).Offset);
    }

    private static async Task SkipPoisonRecordAsync(EmbeddedBroker broker, RaftLogClient client, CancellationToken ct)
    {
        await broker.SendAsync("stock", "not a number");
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync("stock", "coffee", 3, ct: ct);

        await using var deadLetters = client.CreateProducer<byte[]?, byte[]?>();
        await using var consumer = client.CreateConsumer<string, int>(
            new()
            {
                GroupId = "warehouse",
                Topics = ["stock"],
                OnDeserializationError = async (error, token) =>
                    await deadLetters.SendAsync(
                        "stock.dead",
                        error.Record.Key,
                        error.Record.Value,
                        new() { Headers = error.Record.Headers },
                        token
                    ),
            }
        );

        Assert.Equal(3, (await consumer.ReadAsync(ct).FirstAsync(ct)).Value);
        Assert.Equal(["not a number"], await broker.ReadAsync("stock.dead"));
    }

    private static async Task ReplaceLargeOutputAsync(
        EmbeddedBroker broker,
        RaftLogClient client,
        CancellationToken cancel
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await client.Admin.CreateTopicAsync(
            new("invoices") { Partitions = 1, Config = { ["max.message.bytes"] = "1024" } },
            ct: cancel
        );
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "invoicing-1" });
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "invoicing",
                Topics = ["orders"],
                AckMode = AckMode.Transactional,
            }
        );
        async Task BillAsync(CancellationToken ct)
        {
            var tooLarge = new HashSet<(int Partition, long Offset)>();
            await foreach (var batch in consumer.ReadBatchesAsync(ct))
            {
                var deliveries = new List<(long Offset, Delivery Delivery)>();
                try
                {
                    await using var transaction = await producer.BeginTransactionAsync(ct);
                    foreach (var order in batch)
                    {
                        var (topic, output) = tooLarge.Contains((order.Partition, order.Offset))
                            ? ("invoices-failed", $"The invoice for {order.Partition}/{order.Offset} is too large.")
                            : ("invoices", $"invoice for {order.Value}");
                        deliveries.Add(
                            (order.Offset, await transaction.EnqueueAsync(topic, order.Key, output, ct: ct))
                        );
                    }

                    await transaction.SendOffsetsAsync(batch, ct);
                    await transaction.CommitAsync(ct);
                }
                catch (RaftLogException e) when (!e.IsFatal)
                {
                    Console.Error.WriteLine(e.Message);
                    foreach (var (offset, delivery) in deliveries)
                    {
                        try
                        {
                            await delivery;
                        }
                        catch (RaftLogException failure)
                        {
                            if (failure.ErrorCode == ErrorCode.MessageTooLarge)
                                tooLarge.Add((batch.Partition, offset));
                        }
                    }
                }
            }
        }

        var billing = BillAsync(end.Token);
        await Waiting.UntilAsync(async () =>
            billing.IsCompleted || await broker.ReadAsync("invoices-failed") is ["The invoice for 0/0 is too large."]
        );
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => billing);
    }

    private static async Task ResumeAfterRetentionAsync(RaftLogClient client, CancellationToken ct)
    {
        await client.Admin.DeleteRecordsAsync("orders", Position.AtOffsets(new Dictionary<int, long> { [0] = 1 }), ct);
        await using var reader = client.CreateReader<string, string>("orders");
        var next = new Dictionary<int, long> { [0] = 0 };

        while (true)
        {
            try
            {
                await foreach (var record in reader.ResumeAsync(next, until: Position.End, ct))
                    Console.WriteLine(record.Value);
                break;
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange)
            {
                var earliest = await client.Admin.ListOffsetsAsync(reader.Topic, Position.Earliest, ct);
                var deleted = earliest
                    .Where(first => next.TryGetValue(first.Key, out var offset) && offset < first.Value)
                    .ToList();
                if (deleted.Count == 0)
                    throw; // not retention: the topic was recreated, or an offset is beyond the end
                foreach (var (partition, first) in deleted)
                    next[partition] = first;
            }
        }

        Assert.Equal(2, next[0]);
    }
}

public sealed class VersionedText(Func<string, CancellationToken, Task<string>> findVersion)
    : IAsyncRecordSerializer<string>,
        IAsyncRecordDeserializer<string>
{
    public async ValueTask SerializeAsync(
        string value,
        IBufferWriter<byte> writer,
        SerializationContext context,
        CancellationToken ct
    )
    {
        context.AddHeader(RecordHeaders.Text("version", await findVersion(context.Topic, ct)));
        Serdes.String.Serialize(value, writer, context);
    }

    public async ValueTask<string> DeserializeAsync(
        ReadOnlyMemory<byte> data,
        SerializationContext context,
        CancellationToken ct
    ) =>
        context.Headers.GetText("version") == await findVersion(context.Topic, ct)
            ? Serdes.String.Deserialize(data.Span, context)
            : throw new FormatException("Unknown version.");
}

public sealed record Order(string What);

[JsonSerializable(typeof(Order))]
public sealed partial class AppJson : JsonSerializerContext;

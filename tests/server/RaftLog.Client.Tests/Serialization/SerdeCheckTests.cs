using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Client.Tests.Hosting;

namespace RaftLog.Client.Tests.Serialization;

public class SerdeCheckTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    [Theory]
    [InlineData(true, "Card", "Line.Discount")]
    [InlineData(false, "Order.Notes", "Order.Total", "Order.Tags", "Order.Address", "Line.Discount")]
    public void Members_that_json_would_lose_are_named(bool isWriting, params string[] members)
    {
        var problems = ((ICheckedSerde)Serdes.Json<Order>()).FindProblems(isWriting);

        Assert.Equal(members, problems.Select(static problem => problem.Message.Split(' ')[0]));
    }

    [Fact]
    public void Values_that_only_an_initializer_or_an_unused_constructor_sets_are_named()
    {
        var problems = ((ICheckedSerde)Serdes.Json<Invoice>()).FindProblems(isWriting: false);

        Assert.Equal(
            ["Invoice.Id", "Money.Amount", "Sku.Value", "Customer.Name", "BigInteger"],
            problems.Select(static problem => problem.Message.Split(' ')[0])
        );
    }

    [Fact]
    public void A_union_of_objects_is_named_unless_it_has_a_classifier()
    {
        Assert.Equal(["Line.Discount", "Unreadable"], NamesOf<Unreadable>());
        Assert.Empty(NamesOf<Classified>());
        Assert.Empty(NamesOf<CodeOrAddress>());

        static IEnumerable<string> NamesOf<T>() =>
            ((ICheckedSerde)Serdes.Json<T>())
                .FindProblems(isWriting: true)
                .Select(static problem => problem.Message.Split(' ')[0]);
    }

    private union Unreadable(Address, Line);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified(Address, Currency);

    private union CodeOrAddress(int, Address);

    [Fact]
    public void An_implementation_with_get_only_properties_is_named()
    {
        var problem = Assert.Single(((ICheckedSerde)Serdes.Json<IEvent>()).FindProblems(isWriting: true));

        Assert.StartsWith($"{nameof(Opened)} is written as", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_producer_logs_lost_members_and_the_first_null_memory()
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await client.CreateFilledAsync(1, []);
        await using var orders = client.CreateProducer<string, Order>(new() { ValueSerializer = Serdes.Json<Order>() });
        await using var bytes = client.CreateProducer<string, ReadOnlyMemory<byte>>();

        foreach (var value in new ReadOnlyMemory<byte>[] { Array.Empty<byte>(), null, null })
            await bytes.SendAsync(topic, "k", value, ct: TestContext.Current.CancellationToken);

        Assert.Single(logs.Lines, static line =>
            line.Text.Contains("Line.Discount is a field", StringComparison.Ordinal)
        );
        Assert.Single(logs.Lines, static line => line.Text.Contains("neither a tombstone", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"code":"EUR"}""", false, 1)]
    [InlineData("""{"source":{"Code":1},"code":"EUR"}""", false, 1)]
    [InlineData("""{"code":"EUR"}""", true, 0)]
    [InlineData("""{"Code":"EUR"}""", false, 0)]
    [InlineData("null", false, 0)]
    public async Task A_reader_logs_the_first_property_that_it_ignores_for_its_case(
        string json,
        bool isWeb,
        int warnings
    )
    {
        var (logs, ct) = (new RecordingLogs(), TestContext.Current.CancellationToken);
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var value in (string[])["""{"Code":"USD"}""", json, json])
            await producer.SendAsync(topic, "k", value, ct: ct);
        var serde = Serdes.Json<Currency>(isWeb ? new(JsonSerializerDefaults.Web) : JsonSerializerOptions.Default);
        await using var reader = client.CreateReader<string, Currency>(topic, new() { ValueDeserializer = serde });

        Assert.Equal(3, await reader.ReadAsync(Position.Earliest, Position.End, ct).CountAsync(ct));

        Assert.Equal(
            warnings,
            logs.Lines.Count(static line => line.Text.Contains("\"code\"", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("consumer")]
    [InlineData("share consumer")]
    [InlineData("hosted handler")]
    public async Task Every_kind_of_consumer_logs_a_property_that_it_ignores_for_its_case(string kind)
    {
        var (logs, ct) = (new RecordingLogs(), TestContext.Current.CancellationToken);
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await client.CreateFilledAsync(1, []);
        await client.Admin.AlterGroupConfigAsync(
            topic,
            new Dictionary<string, string?> { ["share.auto.offset.reset"] = "earliest" },
            ct
        );
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(topic, "k", """{"code":"EUR"}""", ct: ct);
        var serde = Serdes.Json<Currency>();

        switch (kind)
        {
            case "consumer":
                await client
                    .CreateConsumer<string, Currency>(
                        new()
                        {
                            GroupId = topic,
                            Topics = [topic],
                            ValueDeserializer = serde,
                        }
                    )
                    .ReadAsync(ct)
                    .FirstAsync(ct);
                break;
            case "share consumer":
                await client
                    .CreateShareConsumer<string, Currency>(
                        new()
                        {
                            GroupId = topic,
                            Topics = [topic],
                            ValueDeserializer = serde,
                        }
                    )
                    .ReadAsync(ct)
                    .FirstAsync(ct);
                break;
            default:
                var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                await using (
                    await Application.StartAsync(broker.Proxy.Address, shutdownTime: null, raftLog =>
                        raftLog
                            .AddHandler<CurrencyHandler, string, Currency>(o =>
                                (o.GroupId, o.Topics, o.ValueDeserializer) = (topic, [topic], serde)
                            )
                            .Services.AddSingleton(handled)
                            .AddSingleton<ILoggerProvider>(logs)
                    )
                )
                    await handled.Task.WaitAsync(ct);
                break;
        }

        Assert.Single(logs.Lines, static line => line.Text.Contains("\"code\"", StringComparison.Ordinal));
    }

    private interface IEvent;

    private sealed class Opened(int id) : IEvent
    {
        public int Id { get; } = id;
    }

    private sealed class Order(List<Line> lines)
    {
        private readonly List<string> _labels = [];

        public List<Line> Lines { get; } = lines;

        public List<string> Notes { get; } = [];

        public int Total { get; private set; }

        public IReadOnlyList<string> Tags => _labels;

        public Address Address { get; } = new();

        public Currency Currency { get; } = new("EUR");

        public Payment? Payment { get; set; }

        public Delivery? Delivery { get; set; }

        public IReadOnlyList<string> Currencies { get; } = ["EUR"];

        public IEnumerable<int> Discounts => Lines.Select(static line => line.Discount + line.Cents);
    }

    private sealed record Invoice(
        Money Total,
        Sku Item,
        Customer Customer,
        BigInteger Points,
        Weight? Weight,
        KeyValuePair<string, int> Tax
    )
    {
        public Guid Id { get; } = Guid.NewGuid();

        public string Kind { get; } = "invoice";
    }

    private readonly struct Money(decimal amount)
    {
        public decimal Amount { get; } = amount;
    }

    private readonly struct Sku(long number)
    {
        public long Value { get; } = number;
    }

    [method: JsonConstructor]
    private readonly struct Weight(int grams)
    {
        public int Grams { get; } = grams;
    }

    private sealed class Customer(string name)
    {
        public Customer()
            : this("") { }

        public string Name { get; private set; } = name;
    }

    private sealed class Address
    {
        public string City { get; set; } = "";
    }

    private sealed class CurrencyHandler(TaskCompletionSource handled) : IRecordHandler<string, Currency>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, Currency> record, CancellationToken ct)
        {
            handled.TrySetResult();
            return ValueTask.CompletedTask;
        }
    }

    private sealed record Currency(string Code);

    private record Payment(int Cents);

    private sealed record Card(int Cents, string Number) : Payment(Cents);

    [JsonDerivedType(typeof(Parcel), "parcel")]
    private record Delivery;

    private sealed record Parcel(int Grams) : Delivery;

    private sealed class Line
    {
        public int Discount = 1;

        [JsonInclude]
        public int Cents = 1;
    }
}

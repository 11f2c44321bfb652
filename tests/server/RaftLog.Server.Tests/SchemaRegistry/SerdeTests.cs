using Avro;
using Avro.Generic;
using Avro.Specific;
using Confluent.Kafka;
using Confluent.SchemaRegistry.Serdes;
using Google.Api;
using Google.Type;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;
using RaftLog.TestKit.Processes;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class SerdeTests : BrokerTest
{
    [Fact]
    public async Task Records_pass_between_our_serializers_and_confluents()
    {
        using var theirs = new Confluent.SchemaRegistry.CachedSchemaRegistryClient(
            new Confluent.SchemaRegistry.SchemaRegistryConfig { Url = Broker.SchemaRegistryUrl }
        );

        await ExchangeAsync(
            "generic",
            GenericOf("tea"),
            new AvroSerde<GenericRecord>(Registry),
            new AvroSerializer<GenericRecord>(theirs),
            new AvroDeserializer<GenericRecord>(theirs)
        );
        await ExchangeAsync(
            "specific",
            new Generated { Item = "tea" },
            new AvroSerde<Generated>(Registry),
            new AvroSerializer<Generated>(theirs),
            new AvroDeserializer<Generated>(theirs)
        );
        await ExchangeAsync(
            "bytes",
            [1, 2],
            new AvroSerde<byte[]>(Registry),
            new AvroSerializer<byte[]>(theirs),
            new AvroDeserializer<byte[]>(theirs)
        );
        await ExchangeAsync(
            "json",
            new Order("tea"),
            new JsonSchemaSerde<Order>(Registry),
            new JsonSerializer<Order>(theirs),
            new JsonDeserializer<Order>(theirs)
        );
    }

    [Fact]
    public async Task Json_joins_a_subject_of_confluents_serializer_with_its_latest_version()
    {
        using var theirs = new Confluent.SchemaRegistry.CachedSchemaRegistryClient(
            new Confluent.SchemaRegistry.SchemaRegistryConfig { Url = Broker.SchemaRegistryUrl }
        );
        var (order, context) = (
            new Order("tea"),
            new Confluent.Kafka.SerializationContext(MessageComponentType.Value, "t")
        );
        await new JsonSerializer<Order>(theirs).SerializeAsync(order, context);
        var rejection = await Assert.ThrowsAsync<SchemaRegistryException>(() =>
            ProduceAsync("t", new JsonSchemaSerde<Order>(Registry), order)
        );

        await ProduceAsync(
            "t",
            new JsonSchemaSerde<Order>(Registry, new SchemaSerdeOptions { UseLatestVersion = true }),
            order
        );

        Assert.Equal(409, rejection.ErrorCode);
        Assert.Equal(
            order,
            await new JsonDeserializer<Order>(theirs).DeserializeAsync(
                await LastAsync("t", Serdes.ByteArray),
                false,
                context
            )
        );
    }

    [Fact]
    [Slow(SlowBecause.Processes)]
    public async Task Records_pass_between_our_serializers_and_confluents_javascript_client()
    {
        var folder = Repository.PathOf("tests/system/interop/schemaregistry");
        MissingTools.Require(
            Directory.Exists(Path.Combine(folder, "node_modules")),
            "Run npm install in tests/system/interop/schemaregistry."
        );
        await ProduceAsync("avro", new AvroSerde<GenericRecord>(Registry), GenericOf("tea"));
        await ProduceAsync("json", new JsonSchemaSerde<Order>(Registry), new("tea"));
        await ProduceAsync(
            "protobuf",
            new ProtobufSerde<MetricDescriptor>(Registry),
            new() { Labels = { new LabelDescriptor { Key = "tea" } } }
        );

        var script = Path.Combine(folder, "exchange.js");
        var node = await new ProcessCommand(
            "node",
            script,
            Broker.BootstrapServers,
            Broker.SchemaRegistryUrl
        ).RunAsync();

        Assert.True(node.ExitCode == 0, node.Errors);
        Assert.Equal("milk", (await LastAsync("js-avro", new AvroSerde<GenericRecord>(Registry)))["item"]);
        Assert.Equal("milk", (await LastAsync("js-json", new JsonSchemaSerde<Order>(Registry))).Item);
        Assert.Equal("EUR", (await LastAsync("js-protobuf", new ProtobufSerde<Money>(Registry))).CurrencyCode);
    }

    [Fact]
    public async Task A_json_type_can_gain_optional_properties_but_not_lose_them()
    {
        await ProduceAsync("t", new JsonSchemaSerde<Order>(Registry), new("tea"));
        await ProduceAsync("t", new JsonSchemaSerde<NewOrder>(Registry), new("milk", new("sugar", null)));

        Assert.Equal(new("milk"), await LastAsync("t", new JsonSchemaSerde<Order>(Registry)));
        Assert.Equal(
            2,
            (
                await Registry.CheckCompatibilityAsync("t-value", new JsonSchemaSerde<Order>(Registry).Schema, Cancel)
            ).Count
        );
    }

    [Fact]
    public async Task Protobuf_registers_imports_and_a_failed_lookup_is_not_cached()
    {
        var value = new MetricDescriptor.Types.MetricDescriptorMetadata { SamplePeriod = new() { Seconds = 3 } };
        var strict = new ProtobufSerde<MetricDescriptor.Types.MetricDescriptorMetadata>(
            Registry,
            new() { AutoRegister = false }
        );

        Assert.Equal(
            40401,
            (await Assert.ThrowsAsync<SchemaRegistryException>(() => ProduceAsync("t", strict, value))).ErrorCode
        );
        await ProduceAsync("t", new ProtobufSerde<MetricDescriptor>(Registry), new());
        await ProduceAsync("t", strict, value);

        Assert.Equal(
            value,
            await LastAsync(
                "t",
                new ProtobufSerde(
                    Registry,
                    [MetricDescriptor.Descriptor, MetricDescriptor.Types.MetricDescriptorMetadata.Descriptor]
                )
            )
        );
        Assert.Equal([0, 0, 0, 0, 3, 4, 0, 0], (await LastAsync("t", Serdes.ByteArray))[..8]);
        await Api.ExpectAsync("GET /subjects", "['google/api/label.proto','google/api/launch_stage.proto','t-value']");
    }

    [Fact]
    public async Task Avro_resolves_references()
    {
        await Registry.RegisterAsync("part", new(SchemaFormat.Avro, RecordOf("item")), ct: Cancel);
        await Registry.RegisterAsync(
            "t-value",
            new(SchemaFormat.Avro, Quoted("['null','R']")) { References = [new("R", "part", 1)] },
            ct: Cancel
        );
        await ProduceAsync("t", Serdes.ByteArray, [0, 0, 0, 0, 2, 2, 2, (byte)'x']);

        Assert.Equal(GenericOf("x"), await LastAsync("t", new AvroSerde<GenericRecord>(Registry)));
    }

    private static GenericRecord GenericOf(string item)
    {
        var record = new GenericRecord((RecordSchema)Schema.Parse(RecordOf("item")));
        record.Add("item", item);
        return record;
    }

    private async Task ExchangeAsync<T>(
        string topic,
        T value,
        ISerde<T> ours,
        IAsyncSerializer<T> serializer,
        IAsyncDeserializer<T> deserializer
    )
    {
        await ProduceAsync(topic, ours, value);
        Assert.Equal(
            value,
            await deserializer.DeserializeAsync(
                await LastAsync(topic, Serdes.ByteArray),
                false,
                new(MessageComponentType.Value, topic)
            )
        );
        await ProduceAsync(
            topic + "-back",
            Serdes.ByteArray,
            await serializer.SerializeAsync(value, new(MessageComponentType.Value, topic + "-back"))
        );
        Assert.Equal(value, await LastAsync(topic + "-back", ours));
    }

    internal sealed record Order(string Item);

    internal sealed record NewOrder(string Item, NewOrder? With, int Quantity = 1);
}

/// <summary>Has the shape of a class from avrogen.</summary>
internal sealed record Generated : ISpecificRecord
{
#pragma warning disable IDE1006 // Confluent's serializers look for this name.
    public static readonly Schema _SCHEMA = Schema.Parse(
        RecordOf("item").Replace("\"R\"", $"\"{typeof(Generated)}\"", StringComparison.Ordinal)
    );
#pragma warning restore IDE1006

    public Schema Schema => _SCHEMA;

    public object Item { get; set; } = "";

    public object Get(int fieldPos) => Item;

    public void Put(int fieldPos, object fieldValue) => Item = fieldValue;
}

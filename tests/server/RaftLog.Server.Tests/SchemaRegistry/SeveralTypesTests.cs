using System.Text.Json.Serialization;
using Avro;
using Avro.Specific;
using Google.Protobuf;
using Google.Rpc.Context;
using Google.Type;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>One topic holds records of several types, and each is read as its own class.</summary>
public class SeveralTypesTests : BrokerTest
{
    private static readonly SchemaSerdeOptions SubjectPerType = new()
    {
        SubjectName = static (context, type) => $"{context.Topic}-{type}",
    };

    [Fact]
    public Task Avro_classes_can_have_a_subject_each() =>
        AssertRoundTripAsync(
            new AvroSerde<ISpecificRecord>(Registry, SubjectPerType),
            new Generated { Item = "tea" },
            new Counted { Count = 2L }
        );

    [Fact]
    public async Task Avro_classes_can_share_a_registered_union()
    {
        await RegisterAsync("generated", SchemaFormat.Avro, new Generated().Schema.ToString());
        await RegisterAsync(
            "t-value",
            SchemaFormat.Avro,
            $"['{typeof(Generated)}',{new Counted().Schema}]",
            new SchemaReference($"{typeof(Generated)}", "generated", 1)
        );

        await AssertRoundTripAsync(
            new AvroSerde<ISpecificRecord>(Registry, new() { UseLatestVersion = true }),
            new Generated { Item = "tea" },
            new Counted { Count = 2L }
        );
    }

    [Fact]
    public async Task Protobuf_accepts_the_listed_messages_only()
    {
        var serde = new ProtobufSerde(
            Registry,
            [
                Money.Descriptor,
                Fraction.Descriptor,
                AttributeContext.Types.Peer.Descriptor,
                AttributeContext.Types.Api.Descriptor,
            ],
            SubjectPerType
        );

        await AssertRoundTripAsync<IMessage>(
            serde,
            new Money { Units = 1 },
            new Fraction { Denominator = 1 },
            new AttributeContext.Types.Peer { Ip = "a" },
            new AttributeContext.Types.Api { Service = "a" }
        );
        await Assert.ThrowsAsync<ArgumentException>(() => ProduceAsync<IMessage>("t", serde, new Color()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_nested_protobuf_message_is_found_whether_or_not_its_writer_counted_map_entries(byte index)
    {
        await RegisterAsync(
            "t-value",
            SchemaFormat.Protobuf,
            "syntax='proto3'; package google.rpc.context; message AttributeContext { map<string,string> m=1; message Api { string service=1; } }"
        );
        await ProduceAsync("t", Serdes.ByteArray, [0, 0, 0, 0, 1, 4, 0, (byte)(2 * index), 10, 1, (byte)'a']);

        Assert.Equal("a", (await LastAsync("t", new ProtobufSerde<AttributeContext.Types.Api>(Registry))).Service);
    }

    [Fact]
    public async Task A_nested_protobuf_message_is_not_read_as_its_neighbour()
    {
        await RegisterAsync(
            "t-value",
            SchemaFormat.Protobuf,
            "syntax='proto3'; package google.rpc.context; message AttributeContext { map<string,string> m=1; message Peer {} message Api {} }"
        );
        var serde = new ProtobufSerde<AttributeContext.Types.Api>(Registry);

        var error = await Assert.ThrowsAsync<InvalidDataException>(async () =>
            await serde.DeserializeAsync((byte[])[0, 0, 0, 0, 1, 4, 0, 2], new("t", IsKey: false), Cancel)
        );

        Assert.Contains("is a google.rpc.context.AttributeContext.Peer", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_types_share_the_schema_of_their_base_type_which_can_gain_a_type()
    {
        await ProduceAsync("t", new JsonSchemaSerde<IEarlierPayment>(Registry), new Paid(1));
        var serde = new JsonSchemaSerde<Payment>(Registry);
        await ProduceAsync("t", serde, new Refunded("late"));
        await ProduceAsync("t", serde, new Disputed(3));

        Assert.Equal([new Paid(1), new Refunded("late"), new Disputed(3)], await AllAsync("t", serde));
    }

    private async Task AssertRoundTripAsync<T>(ISerde<T> serde, params T[] values)
    {
        foreach (var value in values)
            await ProduceAsync("t", serde, value);

        Assert.Equal<T?>(values, await AllAsync("t", serde));
    }

    [JsonDerivedType(typeof(Paid), "paid")]
    [JsonDerivedType(typeof(Refunded), "refunded")]
    internal interface IEarlierPayment;

    [JsonDerivedType(typeof(Paid), "paid")]
    [JsonDerivedType(typeof(Refunded), "refunded")]
    [JsonDerivedType(typeof(Disputed), "disputed")]
    internal abstract record Payment;

    internal sealed record Paid(int Cents) : Payment, IEarlierPayment;

    internal sealed record Refunded(string Reason) : Payment, IEarlierPayment;

    internal sealed record Disputed(int Cents) : Payment;
}

/// <summary>Has the shape of a class from avrogen.</summary>
internal sealed record Counted : ISpecificRecord
{
    private static readonly Schema Parsed = Schema.Parse(
        Quoted($"{{'type':'record','name':'{typeof(Counted)}','fields':[{{'name':'count','type':'long'}}]}}")
    );

    public Schema Schema => Parsed;

    public object Count { get; set; } = 0L;

    public object Get(int fieldPos) => Count;

    public void Put(int fieldPos, object fieldValue) => Count = fieldValue;
}

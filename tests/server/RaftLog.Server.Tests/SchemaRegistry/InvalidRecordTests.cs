using System.Text;
using System.Text.Json.Serialization;
using Avro.Generic;
using Avro.Specific;
using Google.Type;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>Every serializer reports a record that can never be read as invalid, so that it can be skipped.</summary>
public partial class InvalidRecordTests : BrokerTest
{
    private int _topics;

    [Theory]
    [InlineData("")]
    [InlineData("7B7D")]
    [InlineData("000000")]
    [InlineData("07000000010278")]
    public async Task Data_without_a_schema_id_is_invalid(string hex)
    {
        await AssertInvalidAsync(new AvroSerde<string>(Registry), Convert.FromHexString(hex));
        await AssertInvalidAsync(new ProtobufSerde<Money>(Registry), Convert.FromHexString(hex));
        await AssertInvalidAsync(new JsonSchemaSerde<Line>(Registry), Convert.FromHexString(hex));
    }

    [Fact]
    public async Task An_unknown_schema_and_a_schema_of_another_format_are_invalid()
    {
        await RegisterAsync("json", SchemaFormat.Json, "{'type':'string'}");

        foreach (var id in new byte[] { 1, 99 })
        {
            await AssertInvalidAsync(new AvroSerde<string>(Registry), [0, 0, 0, 0, id, 0]);
            await AssertInvalidAsync(new ProtobufSerde<Money>(Registry), [0, 0, 0, 0, id, 0]);
        }
    }

    [Theory]
    [InlineData("")] // no union branch
    [InlineData("02")] // no string
    [InlineData("020874")] // a truncated string
    [InlineData("0201")] // a negative length
    [InlineData("7E")] // an unknown branch
    public async Task Malformed_avro_is_invalid(string hex)
    {
        await RegisterAsync("avro", SchemaFormat.Avro, $"['null',{new Generated().Schema}]");
        byte[] data = [0, 0, 0, 0, 1, .. Convert.FromHexString(hex)];

        await AssertInvalidAsync(new AvroSerde<GenericRecord>(Registry), data);
        await AssertInvalidAsync(new AvroSerde<Generated>(Registry), data);
        await AssertInvalidAsync(new AvroSerde<ISpecificRecord>(Registry), data);
    }

    [Fact]
    public async Task Avro_of_another_type_is_invalid()
    {
        await RegisterAsync("avro", SchemaFormat.Avro, RecordOf("other"));

        await AssertInvalidAsync(new AvroSerde<Generated>(Registry), [0, 0, 0, 0, 1, 0]);
        await AssertInvalidAsync(new AvroSerde<ISpecificRecord>(Registry), [0, 0, 0, 0, 1, 0]);
        await AssertInvalidAsync(new AvroSerde<long>(Registry), [0, 0, 0, 0, 1, 0]);
    }

    [Fact]
    public async Task Protobuf_that_is_malformed_or_of_another_type_is_invalid()
    {
        await ProduceAsync("money", new ProtobufSerde<Money>(Registry), new() { Units = 500 });
        var money = await LastAsync("money", Serdes.ByteArray);

        Assert.Contains(
            "is a google.type.Money",
            await AssertInvalidAsync(new ProtobufSerde<Fraction>(Registry), money),
            StringComparison.Ordinal
        );
        await AssertInvalidAsync(new ProtobufSerde<Money>(Registry), money[..^1]);
        await AssertInvalidAsync(new ProtobufSerde<Money>(Registry), money[..5]);
        await AssertInvalidAsync(new ProtobufSerde<Money>(Registry), [.. money[..5], 2, 2]);
        Assert.Equal(
            500,
            (await LastAsync("money", new ProtobufSerde<Fraction>(Registry) { CheckMessageType = false })).Denominator
        );
    }

    [Theory]
    [InlineData("{'Reason':'late'}")]
    [InlineData("{'Item':'tea'}")]
    [InlineData("{'Item':'tea','Count':1,'Next':{'Count':1}}")]
    [InlineData("{'Item':'tea','Count':")]
    public async Task Json_that_lacks_a_required_property_is_invalid(string json)
    {
        await AssertInvalidAsync(new JsonSchemaSerde<Line>(Registry), Framed(json));
        await AssertInvalidAsync(new JsonSchemaSerde<Line>(Registry, Contracts.Default.Line), Framed(json));
        await AssertInvalidAsync(new JsonSchemaSerde<SeveralTypesTests.Payment>(Registry), Framed(json));
    }

    [Fact]
    public async Task Json_may_lack_what_the_schema_does_not_require()
    {
        await ProduceAsync("t", Serdes.ByteArray, Framed("{'Item':'tea','Count':2}"));

        Assert.Equal(new("tea", 2, null), await LastAsync("t", new JsonSchemaSerde<Line>(Registry)));
        Assert.Equal(
            new("tea", 2, null),
            await LastAsync("t", new JsonSchemaSerde<Line>(Registry, Contracts.Default.Line))
        );
    }

    private static byte[] Framed(string json) => [0, 0, 0, 0, 1, .. Encoding.UTF8.GetBytes(Quoted(json))];

    private async Task<string> AssertInvalidAsync<T>(IDeserializer<T> deserializer, byte[] data)
    {
        var topic = $"invalid-{_topics++}";
        await ProduceAsync(topic, Serdes.ByteArray, data);

        var failure = await Assert.ThrowsAsync<RecordFormatException>(() => AllAsync(topic, deserializer));

        Assert.False(failure.IsRetriable, failure.ToString());
        return failure.Message;
    }

    internal sealed record Line(string Item, int Count, Line? Next, int Size = 3);

    [JsonSerializable(typeof(Line))]
    internal sealed partial class Contracts : JsonSerializerContext;
}

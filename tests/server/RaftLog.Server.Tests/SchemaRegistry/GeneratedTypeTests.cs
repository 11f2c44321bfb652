using System.Buffers;
using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Avro;
using Avro.Generic;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>
/// For generated types and values, the registry accepts each serializer's schema, and the serializer's bytes are valid
/// for that schema.
/// </summary>
public class GeneratedTypeTests : BrokerTest
{
    private static readonly Type[] JsonLeaves =
    [
        typeof(string),
        typeof(int?),
        typeof(char),
        typeof(ulong),
        typeof(double),
        typeof(decimal),
        typeof(Guid),
        typeof(DateTimeOffset),
        typeof(DateOnly),
        typeof(TimeSpan),
        typeof(Version),
        typeof(byte[]),
        typeof(FileAccess),
        typeof(DayOfWeek?),
        typeof(Point?),
        typeof(Shape),
        typeof(Tree),
        typeof(Survey),
    ];

    private readonly Random _random = new(RandomRuns.Seed.GetHashCode());
    private int _names;

    [Fact]
    public async Task Json()
    {
        var written = 0;
        for (var run = 0; run < RandomRuns.Scale(60); run++)
        {
            var type = JsonType(depth: 3);
            var options = new JsonSerializerOptions(
                _random.Next(2) == 0 ? JsonSerializerDefaults.Web : JsonSerializerDefaults.General
            )
            {
                TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
                RespectNullableAnnotations = _random.Next(2) == 0,
                DefaultIgnoreCondition = Pick(
                    JsonIgnoreCondition.Never,
                    JsonIgnoreCondition.WhenWritingNull,
                    JsonIgnoreCondition.WhenWritingDefault
                ),
            };
            if (_random.Next(2) == 0)
                options.Converters.Add(new JsonStringEnumConverter());
            options.MakeReadOnly();
            dynamic contract = options.GetTypeInfo(type);
            written += await WriteJsonAsync(contract, $"t{run}");
        }

        Assert.True(written > RandomRuns.Scale(60) * 3, $"Only {written} values were written.");
    }

    [Fact]
    public async Task A_null_element_is_written_only_if_it_is_declared_nullable()
    {
        var serde = new JsonSchemaSerde<Survey>(Registry);

        await AssertValidAsync("t", await SerializeAsync(serde, "t", new([null], new() { ["a"] = [null] }, [])));
        var refusal = await Assert.ThrowsAsync<JsonException>(() =>
            SerializeAsync(serde, "t", new([], [], new string[1]))
        );
        Assert.Contains("$.Names[0] is null", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Elements_without_an_annotation_may_be_null() =>
        await AssertValidAsync(
            "t",
            await SerializeAsync(
                new JsonSchemaSerde<Dictionary<string, List<string?>>>(Registry),
                "t",
                new() { ["a"] = [null] }
            )
        );

    [Fact]
    public async Task Elements_of_a_type_argument_may_be_null() =>
        await AssertValidAsync(
            "t",
            await SerializeAsync(new JsonSchemaSerde<Pair<List<string?>, int>>(Registry), "t", new([null], 0))
        );

    [Fact]
    public async Task A_value_that_the_schema_forbids_is_not_written()
    {
        var serde = new JsonSchemaSerde<Settings>(Registry);

        await AssertValidAsync("t", await SerializeAsync(serde, "t", new() { Key = ConsoleKey.A, Name = "a" }));
        await Assert.ThrowsAsync<JsonException>(() =>
            SerializeAsync(serde, "t", new() { Key = (ConsoleKey)999, Name = "a" })
        );
        await Assert.ThrowsAsync<JsonException>(() =>
            SerializeAsync(serde, "t", new() { Key = ConsoleKey.A, Name = null })
        );
    }

    [Fact]
    public async Task A_subject_that_cannot_get_the_corrected_schema_keeps_its_schema()
    {
        await RegisterAsync(
            "t-value",
            SchemaFormat.Json,
            "{'$schema':'http://json-schema.org/draft-07/schema#','title':'String[]','type':'array','items':{'type':'string'}}"
        );
        var serde = new JsonSchemaSerde<string?[]>(Registry, new SchemaSerdeOptions { AutoRegister = false });

        await AssertValidAsync("t", await SerializeAsync(serde, "t", ["a"]));
        await Assert.ThrowsAsync<JsonException>(() => SerializeAsync(serde, "t", [null]));
    }

    [Fact]
    public async Task Avro()
    {
        var serde = new AvroSerde<GenericRecord>(Registry);
        for (var run = 0; run < RandomRuns.Scale(60); run++)
        {
            var schema = Schema.Parse(Quoted(AvroRecord(depth: 3)));
            var value = Assert.IsType<GenericRecord>(AvroValue(schema));

            var bytes = await SerializeAsync(serde, $"t{run}", value);

            Assert.Equal(bytes, await AssertValidAsync($"t{run}", bytes));
            var read = await serde.DeserializeAsync(bytes, new($"t{run}", IsKey: false), Cancel);
            Assert.Equal(bytes, await SerializeAsync(serde, $"t{run}", read));
        }
    }

    [Fact]
    public async Task Protobuf()
    {
        MessageDescriptor[] messages =
        [
            .. typeof(Google.Api.Service)
                .Assembly.GetTypes()
                .Where(static type => type.IsAssignableTo(typeof(IMessage)))
                .Select(static type =>
                    Assert.IsType<IMessage>(Activator.CreateInstance(type), exactMatch: false).Descriptor
                ),
        ];
        var serde = new ProtobufSerde(Registry, messages);
        for (var run = 0; run < RandomRuns.Scale(40); run++)
        {
            var value = ProtoValue(Pick(messages), depth: 3);

            var bytes = await SerializeAsync(serde, $"t{run}", value);

            var decoded = await Transcoder().DecodeAsync($"t{run}", isKey: false, bytes, null);
            Assert.Null(decoded?.Problem);
            Assert.Equal(
                value,
                value.Descriptor.Parser.ParseJson(System.Text.Encoding.UTF8.GetString(decoded?.Json ?? []))
            );
            Assert.Equal(value, await serde.DeserializeAsync(bytes, new($"t{run}", IsKey: false), Cancel));
        }
    }

    private static async Task<byte[]> SerializeAsync<T>(IAsyncRecordSerializer<T> serializer, string topic, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        await serializer.SerializeAsync(value, output, new(topic, IsKey: false), Cancel);
        return output.WrittenSpan.ToArray();
    }

    private RecordTranscoder Transcoder() => new(async path => await Api.SendAsync($"GET /{path}"));

    /// <summary>Decodes the bytes and encodes them again, which validates them. Returns the new bytes.</summary>
    private async Task<byte[]> AssertValidAsync(string topic, byte[] bytes)
    {
        var decoded = await Transcoder().DecodeAsync(topic, isKey: false, bytes, null);
        var encode = await Transcoder().CreateEncoderAsync($"{topic}-value", null, null);
        Assert.NotNull(encode);
        Assert.Null(decoded?.Problem ?? decoded?.Warning);
        return encode(decoded?.Json ?? []);
    }

    /// <summary>Returns the number of values that the serializer has accepted.</summary>
    private async Task<int> WriteJsonAsync<T>(JsonTypeInfo<T> contract, string topic)
    {
        var (serde, written) = (new JsonSchemaSerde<T>(Registry, contract), 0);
        for (var i = 0; i < 6; i++)
        {
            if (JsonValue(typeof(T), depth: 5) is not T value)
                continue;
            try
            {
                await AssertValidAsync(topic, await SerializeAsync(serde, topic, value));
                written++;
            }
            catch (JsonException e) when (e.Message.Contains("null", StringComparison.Ordinal))
            {
                // The value has a null that its type does not declare.
            }
        }

        return written;
    }

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];

    private Type JsonType(int depth) =>
        (depth == 0 ? 0 : _random.Next(7)) switch
        {
            0 => Pick(JsonLeaves),
            1 => JsonType(depth - 1).MakeArrayType(),
            2 => typeof(List<>).MakeGenericType(JsonType(depth - 1)),
            3 => typeof(Dictionary<,>).MakeGenericType(typeof(string), JsonType(depth - 1)),
            _ => typeof(Pair<,>).MakeGenericType(JsonType(depth - 1), JsonType(depth - 1)),
        };

    private object? JsonValue(Type type, int depth)
    {
        var underlying = Nullable.GetUnderlyingType(type);
        if ((underlying is not null || !type.IsValueType) && (depth < 0 || _random.Next(12) == 0))
            return null;
        type = underlying ?? (type == typeof(Shape) ? Pick(typeof(Circle), typeof(Label)) : type);
        if (type.IsEnum)
            return Pick([.. Enum.GetValues(type).Cast<object>()]);
        object[] scalars =
        [
            "null",
            0,
            -7,
            'é',
            ulong.MaxValue,
            1e300,
            0.10m,
            Guid.Empty,
            DateTimeOffset.MaxValue,
            DateOnly.MinValue,
            TimeSpan.MinValue,
            new Version(1, 2),
            new byte[] { 1 },
        ];
        if (scalars.Where(type.IsInstanceOfType).ToArray() is [_, ..] fitting)
            return Pick(fitting);
        if (type.GetElementType() is { } element)
        {
            var array = Array.CreateInstance(element, 1);
            array.SetValue(JsonValue(element, depth - 1), 0);
            return array;
        }

        if (!type.IsAssignableTo(typeof(IEnumerable)))
            return Activator.CreateInstance(
                type,
                [.. type.GetConstructors()[0].GetParameters().Select(each => JsonValue(each.ParameterType, depth - 1))]
            );
        var collection = Activator.CreateInstance(type);
        if (depth > 0)
        {
            (collection as IList)?.Add(JsonValue(type.GenericTypeArguments[0], depth - 1));
            (collection as IDictionary)?.Add("a/b", JsonValue(type.GenericTypeArguments[1], depth - 1));
        }

        return collection;
    }

    private string AvroRecord(int depth) =>
        $"{{'type':'record','name':'{Pick("", "a.", "b.c.")}R{_names++}','fields':[{{'name':'x','type':{AvroType(depth)}}},{{'name':'y','type':{AvroType(depth)}}}]}}";

    private string AvroType(int depth, bool isBranch = false) =>
        (depth == 0 ? 0 : _random.Next(isBranch ? 5 : 6)) switch
        {
            0 or 1 => Pick(
                "'boolean'",
                "'int'",
                "'long'",
                "'float'",
                "'double'",
                "'string'",
                "'bytes'",
                "{'type':'int','logicalType':'date'}",
                "{'type':'long','logicalType':'timestamp-micros'}",
                "{'type':'string','logicalType':'uuid'}",
                "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}",
                $"{{'type':'fixed','name':'F{_names++}','size':8,'logicalType':'decimal','precision':18,'scale':2}}",
                $"{{'type':'fixed','name':'F{_names++}','size':2}}",
                $"{{'type':'enum','name':'E{_names++}','symbols':['A','B']}}"
            ),
            2 => $"{{'type':'array','items':{AvroType(depth - 1)}}}",
            3 => $"{{'type':'map','values':{AvroType(depth - 1)}}}",
            4 => AvroRecord(depth - 1),
            _ => $"['null',{AvroType(depth - 1, isBranch: true)}]",
        };

    private object? AvroValue(Schema schema)
    {
        if (schema is RecordSchema fields)
        {
            var record = new GenericRecord(fields);
            fields.Fields.ForEach(field => record.Add(field.Name, AvroValue(field.Schema)));
            return record;
        }

        return schema switch
        {
            LogicalSchema { LogicalTypeName: "decimal" } => new AvroDecimal(Pick(-9.99m, 0.01m, 1234567.00m)),
            LogicalSchema { LogicalTypeName: "uuid" } => Guid.Empty,
            LogicalSchema => DateTime.UnixEpoch.AddDays(_random.Next(-9999, 9999)),
            UnionSchema union => AvroValue(Pick([.. union.Schemas])),
            ArraySchema array => (object?[])[AvroValue(array.ItemSchema)],
            MapSchema map => new Dictionary<string, object?> { ["é"] = AvroValue(map.ValueSchema) },
            FixedSchema bytes => new GenericFixed(bytes, [0, 255]),
            EnumSchema symbols => new GenericEnum(symbols, "B"),
            { Name: "boolean" } => true,
            { Name: "int" } => int.MinValue,
            { Name: "long" } => long.MaxValue,
            { Name: "float" } => Pick(0.1f, float.Epsilon, float.PositiveInfinity),
            { Name: "double" } => Pick(0.1, double.MaxValue),
            { Name: "string" } => "😀",
            { Name: "bytes" } => new byte[] { 0, 255 },
            _ => null,
        };
    }

    /// <summary>
    /// Leaves out <c>Any</c>, whose JSON form differs, and the types whose JSON form restricts their values.
    /// </summary>
    private IMessage ProtoValue(MessageDescriptor type, int depth)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (
            var field in type
                .Fields.InDeclarationOrder()
                .Where(field => depth > 0 && !field.IsMap && _random.Next(2) == 0)
        )
        {
            object? value = field.FieldType switch
            {
                FieldType.Message when field.MessageType.File.Package != "google.protobuf" => ProtoValue(
                    field.MessageType,
                    depth - 1
                ),
                FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, Pick([.. field.EnumType.Values]).Number),
                FieldType.String => "é",
                FieldType.Bytes => ByteString.CopyFrom(0, 255),
                FieldType.Bool => true,
                FieldType.Int32 => int.MinValue,
                FieldType.Int64 => long.MaxValue,
                FieldType.Float => 0.1f,
                FieldType.Double => 1e300,
                _ => null,
            };
            if (value is not null && field.IsRepeated)
                ((IList)field.Accessor.GetValue(message)).Add(value);
            else if (value is not null)
                field.Accessor.SetValue(message, value);
        }

        return message;
    }

    internal sealed record Survey(List<string?> Answers, Dictionary<string, Tree?[]> Trees, string[] Names);

    internal sealed class Settings
    {
        [JsonConverter(typeof(JsonStringEnumConverter))]
        public ConsoleKey Key { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public required string? Name { get; init; }

        [JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)]
        public double? Ratio { get; init; }
    }

    internal sealed record Tree(Tree? Left, List<Tree?> Children);

    internal sealed record Pair<TFirst, TSecond>(TFirst First, TSecond? Second);

    internal readonly record struct Point(int X, string? Name);

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Label), 2)]
    internal abstract record Shape;

    internal sealed record Circle(double Radius, string? Text) : Shape;

    internal sealed record Label(string Text, List<Shape?> Parts) : Shape;
}

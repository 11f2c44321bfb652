using Avro;
using Avro.Generic;
using Avro.Specific;
using Google.Api;
using Google.Type;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>Serializers write with schemas that were registered before, as by a CI job.</summary>
public class RegisteredSchemaTests : BrokerTest
{
    private const string Item = "{'name':'item','type':'string'}";
    private const string MoneyFile =
        "syntax='proto3'; package google.type; message Other {} message Money { string currency_code=1; int64 units=2; int32 nanos=3; }";

    [Fact]
    public async Task Avro_finds_an_earlier_version_that_has_a_reference_and_a_sort_order()
    {
        await RegisterAsync("part", SchemaFormat.Avro, RecordOf());
        var id = await RegisterAsync(
            "t-value",
            SchemaFormat.Avro,
            OrderOf("{'name':'item','type':'R','order':'ignore'}"),
            new SchemaReference("R", "part", 1)
        );
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(""));
        var part = new GenericRecord((RecordSchema)Schema.Parse(RecordOf()));

        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { AutoRegister = false }),
            ValueOf($"{{'name':'item','type':{RecordOf()}}}", part)
        );

        Assert.Equal([0, 0, 0, 0, (byte)id], await LastAsync("t", Serdes.ByteArray));
    }

    [Fact]
    public async Task A_schema_that_is_not_registered_fails_with_its_subject_and_type()
    {
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf("{'name':'item','type':'long'}"));

        var failure = await Assert.ThrowsAsync<SchemaRegistryException>(() =>
            ProduceAsync(
                "t",
                new AvroSerde<GenericRecord>(Registry, new() { AutoRegister = false }),
                ValueOf(Item, "tea")
            )
        );

        Assert.Equal(40403, failure.ErrorCode);
        Assert.StartsWith(
            "No version of subject t-value has the schema of Order",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Avro_converts_a_value_to_the_latest_or_the_given_schema()
    {
        var first = await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(Item));
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf("{'name':'count','type':'int','default':7}," + Item));

        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { UseSchemaId = first }),
            ValueOf(Item, "tea")
        );
        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true }),
            ValueOf(Item, "milk")
        );

        var read = await AllAsync("t", new AvroSerde<GenericRecord>(Registry));
        Assert.Equal(ValueOf(Item, "tea"), read[0]);
        Assert.Equal<object?>([7, "milk"], [read[1]?["count"], read[1]?["item"]]);
        await Api.ExpectAsync("GET /subjects/t-value/versions", "[1,2]");
    }

    [Theory]
    [InlineData("'double'", "0.1", "9A9999999999B93F")]
    [InlineData("'double'", "4294967296", "000000000000F041")]
    [InlineData("'float'", "1", "0000803F")]
    [InlineData("'boolean'", "true", "01")]
    [InlineData("'string'", "'1970-01-01T00:00:00Z'", "28313937302D30312D30315430303A30303A30305A")]
    [InlineData("'bytes'", "'\u00ff'", "02FF")]
    [InlineData("['null','int']", "null", "00")]
    [InlineData("['long','null']", "-1", "0001")]
    [InlineData("['null','int']", "1", "0202")]
    [InlineData("['int','string']", "'x'", "020278")]
    [InlineData("['int','string']", "'5'", "020235")]
    [InlineData("['int','double']", "0.5", "02000000000000E03F")]
    [InlineData("['string','boolean']", "true", "0201")]
    [InlineData("[{'type':'enum','name':'E','symbols':['A']},'string']", "'B'", "020242")]
    [InlineData("['string',{'type':'array','items':'int'}]", "[1]", "02020200")]
    [InlineData("{'type':'int','logicalType':'date'}", "1", "02")]
    [InlineData("{'type':'fixed','name':'F','size':1}", "'a'", "61")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "'B'", "02")]
    [InlineData("{'type':'array','items':'int'}", "[]", "00")]
    [InlineData("{'type':'map','values':{'type':'array','items':'int'}}", "{'a':[2]}", "02026102040000")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'x','type':'int','default':3}]}", "{}", "06")]
    public async Task Avro_writes_the_default_of_a_new_field_unchanged(string type, string value, string bytes)
    {
        await RegisterAsync(
            "t-value",
            SchemaFormat.Avro,
            OrderOf($"{Item},{{'name':'b','type':{type},'default':{value}}}")
        );

        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true }),
            ValueOf(Item, "")
        );

        Assert.Equal(bytes, Convert.ToHexString((await LastAsync("t", Serdes.ByteArray)).AsSpan(6)));
    }

    [Theory]
    [InlineData("{'type':'fixed','name':'F','size':2,'logicalType':'uuid'}")]
    [InlineData("{'type':'bytes','logicalType':'decimal'}")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':'many'}")]
    [InlineData("{'type':'string','logicalType':'date'}")]
    [InlineData("['null',{'type':'int','logicalType':'timestamp-millis'}]")]
    public async Task Avro_ignores_an_invalid_logical_type_and_keeps_the_others(string type)
    {
        var id = await RegisterAsync(
            "t-value",
            SchemaFormat.Avro,
            OrderOf($"{{'name':'a','type':{type}}},{{'name':'b','type':{{'type':'int','logicalType':'date'}}}}")
        );

        var read = await DecodeAsync<GenericRecord>(id, "024102");

        Assert.Equal(System.DateTime.UnixEpoch.AddDays(1), read["b"]);
    }

    [Theory]
    [InlineData("day", "'int'", "02", "1970-01-02")]
    [InlineData("count", "{'type':'long','logicalType':'timestamp-millis'}", "02", "1")]
    [InlineData("time", "{'type':'int','logicalType':'time-millis'}", "D00F", "00:00:01")]
    [InlineData("text", "['bytes','string']", "000241", "A")]
    [InlineData("oldText", "{'type':'string','logicalType':'uuid'}", "0241", "A")]
    [InlineData("list", "{'type':'array','items':'bytes'}", "02024100", "A")]
    [InlineData("map", "{'type':'map','values':'bytes'}", "02026B024100", "A")]
    [InlineData("next", "['bytes','" + Retyped.FullName + "']", "02000241", "A")]
    [InlineData("when", "['long','int']", "0202", "1970-01-02")]
    [InlineData("when", "['long','int']", "0080F0B252", "1970-01-02")]
    public async Task Avro_reads_an_old_record_into_a_class_whose_field_has_a_compatible_type(
        string field,
        string type,
        string hex,
        string expected
    )
    {
        var id = await RegisterAsync(
            "t-value",
            SchemaFormat.Avro,
            Retyped.TextOf($"{{'name':'{field}','type':{type}}}")
        );

        Assert.Equal(expected, Describe(await DecodeAsync<Retyped>(id, hex)));

        string Describe(object? value) =>
            value switch
            {
                Retyped record => Describe(
                    record.Values[record.Schema.TryGetFieldAlias(field, out var own) ? own.Pos : -1]
                ),
                IList<string> items => items.Single(),
                IDictionary<string, string> entries => entries["k"],
                System.DateTime day => FormattableString.Invariant($"{day:yyyy-MM-dd}"),
                _ => $"{value}",
            };
    }

    [Fact]
    public async Task Avro_reads_a_compatible_type_in_a_renamed_record_of_a_union()
    {
        const string Old = "{'type':'record','name':'Old','fields':[{'name':'name','type':'bytes'}]}";
        var id = await RegisterAsync("t-value", SchemaFormat.Avro, Retyped.TextOf($"{{'name':'part','type':{Old}}}"));

        var read = await DecodeAsync<Retyped>(id, "0241");

        Assert.Equal("A", read.Values.OfType<Renamed>().Single().Values[0]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("com.example.")]
    public async Task Avro_reads_types_that_have_moved_to_another_namespace(string space)
    {
        var id = await RegisterAsync("t-value", SchemaFormat.Avro, Moved.TextOf(space, "'B','A'"));

        // The symbol B, 1.23, a Renamed with the name A, and a second Moved with a null.
        var read = await DecodeAsync<Moved>(id, "00" + "007B" + "020241" + "02" + "02" + "0001" + "00" + "00");

        Assert.Equal<object>([1, new AvroDecimal(1.23m)], read.Values[..2]);
        Assert.Equal("A", Assert.IsType<Renamed>(read.Values[2]).Values[0]);
        Assert.Equal<object?>([0, new AvroDecimal(0.01m), null, null], Assert.IsType<Moved>(read.Values[3]).Values);
    }

    [Fact]
    public async Task Avro_reads_the_null_branch_of_a_top_level_union_as_null_unless_the_type_cannot_hold_it()
    {
        var id = await RegisterAsync("t-value", SchemaFormat.Avro, $"['null','string',{new Generated().Schema}]");

        Assert.Null(await DecodeAsync<string>(id, "00"));
        Assert.Null(await DecodeAsync<Generated>(id, "00"));
        Assert.Null(await DecodeAsync<ISpecificRecord>(id, "00"));
        Assert.Null(await DecodeAsync<GenericRecord>(id, "00"));
        await Assert.ThrowsAsync<AvroException>(async () => await DecodeAsync<long>(id, "00"));
    }

    [Fact]
    public async Task Avro_writes_a_time_with_the_finer_unit_of_the_selected_schema()
    {
        const string Millis = "{'name':'item','type':{'type':'int','logicalType':'time-millis'}}";
        const string Micros = "{'name':'item','type':{'type':'long','logicalType':'time-micros'}}";
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(Micros));

        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true }),
            ValueOf(Millis, TimeSpan.FromSeconds(1))
        );

        Assert.Equal(TimeSpan.FromSeconds(1), (await LastAsync("t", new AvroSerde<GenericRecord>(Registry)))["item"]);
    }

    [Fact]
    public async Task Avro_writes_the_value_of_a_renamed_field()
    {
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(Renamed.Name));

        await ProduceAsync(
            "t",
            new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true }),
            ValueOf(Item, "tea")
        );

        Assert.Equal("tea", (await LastAsync("t", new AvroSerde<GenericRecord>(Registry)))["name"]);
    }

    [Fact]
    public async Task Avro_reads_an_old_record_into_a_class_with_a_renamed_and_a_new_field()
    {
        var old = new GenericRecord((RecordSchema)Renamed.SchemaOf("{'name':'removed','type':'int'}," + Item));
        old.Add("removed", 1);
        old.Add("item", "tea");

        await ProduceAsync("t", new AvroSerde<GenericRecord>(Registry), old);

        Assert.Equal<object?>(["tea", 0.1], (await LastAsync("t", new AvroSerde<Renamed>(Registry))).Values);
    }

    [Theory]
    [InlineData("", "has no field Order.item")]
    [InlineData("{'name':'item','type':'long'}", "is incompatible")]
    [InlineData(Item + ",{'name':'count','type':'int'}", "is incompatible")]
    public async Task Avro_rejects_a_selected_schema_that_cannot_hold_the_value(string fields, string problem)
    {
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(fields));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ProduceAsync(
                "t",
                new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true }),
                ValueOf(Item, "tea")
            )
        );

        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'bytes','logicalType':'decimal','precision':9,'scale':4", false)]
    [InlineData("'bytes','logicalType':'decimal','precision':8,'scale':2", false)]
    [InlineData("'bytes','logicalType':'decimal','precision':12,'scale':2", true)]
    public async Task Avro_writes_a_decimal_unchanged_or_not_at_all(string selected, bool fits)
    {
        await RegisterAsync("t-value", SchemaFormat.Avro, OrderOf(ItemOf(selected)));
        var serde = new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true });

        var send = ProduceAsync("t", serde, ValueOf(ItemOf(Price.Cents), new AvroDecimal(12.34m)));

        if (fits)
        {
            await send;
            Assert.Equal(new AvroDecimal(12.34m), (await LastAsync("t", serde))["item"]);
        }
        else
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => send);
            Assert.Contains("has no type that holds", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Avro_converts_a_timestamp_only_to_a_finer_unit()
    {
        var (millis, micros) = (
            ItemOf("'long','logicalType':'timestamp-millis'"),
            ItemOf("'long','logicalType':'timestamp-micros'")
        );
        await RegisterAsync("coarse-value", SchemaFormat.Avro, OrderOf(millis));
        await RegisterAsync("fine-value", SchemaFormat.Avro, OrderOf(micros));
        var serde = new AvroSerde<GenericRecord>(Registry, new() { UseLatestVersion = true });
        var time = System.DateTime.UnixEpoch.AddDays(1);

        await ProduceAsync("fine", serde, ValueOf(millis, time));

        Assert.Equal(time, (await LastAsync("fine", serde))["item"]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => ProduceAsync("coarse", serde, ValueOf(micros, time)));
    }

    [Fact]
    public async Task Avro_rejects_a_decimal_above_its_precision()
    {
        var (generic, typed) = (new AvroSerde<GenericRecord>(Registry), new AvroSerde<Price>(Registry));
        var (largest, tooLarge) = (new AvroDecimal(-9_999_999.99m), new AvroDecimal(-10_000_000.00m));

        await ProduceAsync("t", generic, ValueOf(ItemOf(Price.Cents), largest));
        Exception[] failures =
        [
            await Assert.ThrowsAnyAsync<Exception>(() =>
                ProduceAsync("t", generic, ValueOf(ItemOf(Price.Cents), tooLarge))
            ),
            await Assert.ThrowsAnyAsync<Exception>(() => ProduceAsync("u", typed, new Price { Item = tooLarge })),
        ];

        Assert.All(failures, static each => Assert.Contains("precision of 9", each.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Avro_reads_a_decimal_with_the_scale_that_it_was_written_with()
    {
        var schema = Quoted(OrderOf(ItemOf("'bytes','logicalType':'decimal','precision':9,'scale':4")));
        var record = new GenericRecord(
            (RecordSchema)Schema.Parse(schema.Replace("Order", $"{typeof(Price)}", StringComparison.Ordinal))
        );
        record.Add("item", new AvroDecimal(0.1234m));
        await ProduceAsync("t", new AvroSerde<GenericRecord>(Registry), record);

        Assert.Equal(new AvroDecimal(0.1234m), (await LastAsync("t", new AvroSerde<Price>(Registry))).Item);
    }

    [Fact]
    public async Task Avro_writes_and_reads_a_class_with_a_decimal_in_a_fixed()
    {
        var (serde, price) = (new AvroSerde<FixedPrice>(Registry), new FixedPrice { Item = new AvroDecimal(-12.34m) });

        await ProduceAsync("t", serde, price);

        Assert.Equal(price, await LastAsync("t", serde));
    }

    [Fact]
    public async Task Protobuf_writes_the_position_that_its_message_has_in_the_registered_file()
    {
        await RegisterAsync("t-value", SchemaFormat.Protobuf, MoneyFile);
        SchemaSerdeOptions[] choices =
        [
            new() { UseLatestVersion = true },
            new() { UseSchemaId = 1 },
            new() { AutoRegister = false },
        ];

        foreach (var options in choices)
        {
            await ProduceAsync("t", new ProtobufSerde<Money>(Registry, options), new() { Units = 5 });

            Assert.Equal([0, 0, 0, 0, 1, 2, 2, 16, 5], await LastAsync("t", Serdes.ByteArray));
            Assert.Equal(5, (await LastAsync("t", new ProtobufSerde<Money>(Registry))).Units);
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ProduceAsync("t", new ProtobufSerde<LabelDescriptor>(Registry, choices[0]), new())
        );
    }

    [Fact]
    public async Task Json_writes_the_id_of_the_latest_version()
    {
        await RegisterAsync("other", SchemaFormat.Avro, "'long'");
        await RegisterAsync("t-value", SchemaFormat.Json, "{'type':'object'}");

        await ProduceAsync(
            "t",
            new JsonSchemaSerde<SerdeTests.Order>(Registry, new SchemaSerdeOptions { UseLatestVersion = true }),
            new("tea")
        );

        Assert.Equal([0, 0, 0, 0, 2], (await LastAsync("t", Serdes.ByteArray))[..5]);
    }

    [Fact]
    public async Task Options_that_select_no_usable_schema_are_rejected()
    {
        await RegisterAsync("t-value", SchemaFormat.Protobuf, MoneyFile);

        Assert.Throws<ArgumentException>(() =>
            new AvroSerde<string>(Registry, new() { UseLatestVersion = true, UseSchemaId = 1 })
        );
        Assert.Throws<ArgumentException>(() => new AvroSerde<string>(Registry, new() { UseSchemaId = 0 }));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ProduceAsync("t", new AvroSerde<string>(Registry, new() { UseSchemaId = 1 }), "tea")
        );
    }

    private static string OrderOf(string fields) => $"{{'type':'record','name':'Order','fields':[{fields}]}}";

    private static string ItemOf(string type) => $"{{'name':'item','type':{{'type':{type}}}}}";

    private static GenericRecord ValueOf(string field, object item)
    {
        var record = new GenericRecord((RecordSchema)Schema.Parse(Quoted(OrderOf(field))));
        record.Add("item", item);
        return record;
    }

    private ValueTask<T> DecodeAsync<T>(int id, string hex) =>
        new AvroSerde<T>(Registry).DeserializeAsync(
            Convert.FromHexString($"00{id:X8}{hex}"),
            new("t", IsKey: false),
            Cancel
        );
}

internal sealed class Renamed : ISpecificRecord
{
    internal const string Name = "{'name':'name','aliases':['item'],'type':'string','default':'none'}";

    public Schema Schema => SchemaOf(Name + ",{'name':'rate','type':'double','default':0.1}");

    internal object[] Values { get; } = new object[2];

    public object Get(int fieldPos) => Values[fieldPos];

    public void Put(int fieldPos, object fieldValue) => Values[fieldPos] = fieldValue;

    internal static Schema SchemaOf(string fields) =>
        Schema.Parse(Quoted($"{{'type':'record','name':'{typeof(Renamed)}','fields':[{fields}]}}"));
}

internal sealed class Retyped : ISpecificRecord
{
    internal const string FullName = "RaftLog.Server.Tests.SchemaRegistry.Retyped";

    private const string Fields =
        "{'name':'day','type':{'type':'int','logicalType':'date'},'default':0},"
        + "{'name':'count','type':'long','default':0},"
        + "{'name':'time','type':{'type':'long','logicalType':'time-micros'},'default':0},"
        + "{'name':'text','aliases':['oldText'],'type':['null','string'],'default':null},"
        + "{'name':'list','type':{'type':'array','items':'string'},'default':[]},"
        + "{'name':'map','type':{'type':'map','values':'string'},'default':{}},"
        + "{'name':'when','default':0,'type':"
        + "['double',{'type':'long','logicalType':'timestamp-millis'},{'type':'int','logicalType':'date'}]},"
        + "{'name':'part','default':null,'type':['null',{'type':'record','name':'Other','fields':[]},"
        + "{'type':'record','name':'Renamed','aliases':['Old'],'fields':[{'name':'name','type':'string'}]}]},"
        + "{'name':'next','type':['null','string','Retyped'],'default':null}";

    internal RecordSchema Schema { get; } = (RecordSchema)Avro.Schema.Parse(Quoted(TextOf(Fields)));

    Schema ISpecificRecord.Schema => Schema;

    internal object[] Values { get; } = new object[9];

    public object Get(int fieldPos) => Values[fieldPos];

    public void Put(int fieldPos, object fieldValue) => Values[fieldPos] = fieldValue;

    internal static string TextOf(string fields) => $"{{'type':'record','name':'{FullName}','fields':[{fields}]}}";
}

internal sealed class Moved : ISpecificRecord
{
    public Schema Schema { get; } = Schema.Parse(Quoted(TextOf($"{typeof(Moved).Namespace}.", "'A','B'")));

    internal object[] Values { get; } = new object[4];

    public object Get(int fieldPos) => Values[fieldPos];

    public void Put(int fieldPos, object fieldValue) => Values[fieldPos] = fieldValue;

    internal static string TextOf(string space, string symbols) =>
        $"{{'type':'record','name':'{space}Moved','fields':["
        + $"{{'name':'kind','type':{{'type':'enum','name':'Kind','symbols':[{symbols}]}}}},"
        + "{'name':'price','type':{'type':'fixed','name':'Cents','size':2,'logicalType':'decimal','precision':4,'scale':2}},"
        + "{'name':'part','type':['null',{'type':'record','name':'Renamed','fields':[{'name':'name','type':'string'}]},"
        + "{'type':'record','name':'Other','fields':[]}]},"
        + "{'name':'next','type':['null','Moved']}]}";
}

internal abstract record DecimalRecord : ISpecificRecord
{
    private readonly string _type;

    protected DecimalRecord(string type) => _type = type;

    public Schema Schema =>
        Schema.Parse(
            Quoted($"{{'type':'record','name':'{GetType()}','fields':[{{'name':'item','type':{{'type':{_type}}}}}]}}")
        );

    public object Item { get; set; } = new AvroDecimal(0m);

    public object Get(int fieldPos) => Item;

    public void Put(int fieldPos, object fieldValue) => Item = fieldValue;
}

internal sealed record Price() : DecimalRecord(Cents)
{
    internal const string Cents = "'bytes','logicalType':'decimal','precision':9,'scale':2";
}

internal sealed record FixedPrice()
    : DecimalRecord("'fixed','name':'Cents','size':8,'logicalType':'decimal','precision':9,'scale':2");

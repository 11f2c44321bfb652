using System.Text;
using System.Text.Json.Nodes;
using Google.Api;
using Google.Protobuf;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry.Formats;

public class TranscodingTests
{
    private const string Money = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
    private const string Timestamp = "{'type':'long','logicalType':'timestamp-millis'}";

    [Theory]
    [InlineData("AVRO", "['null','string']", "'a'", "020261")]
    [InlineData("AVRO", "['int','long']", "{'long':-1}", "0201")]
    [InlineData("AVRO", Money, "-0.05", "FB")]
    [InlineData("AVRO", "'string'", "'\U0001F44D\u00A0\\\\u00A0'", "18F09F918DC2A05C7530304130")]
    [InlineData("AVRO", "{'type':'map','values':'float'}", "{'a':1.5}", "0202610000C03F00")]
    [InlineData(
        "PROTOBUF",
        "message A { map<int32, E> m = 1; sint64 s = 2; } enum E { X = 0; Y = 1; }",
        "{'m':{'3':'Y'},'s':'-1'}",
        "000A04080310011001"
    )]
    [InlineData(
        "PROTOBUF",
        "syntax='proto2'; message A { optional group G = 1 { optional bool b = 2; } }",
        "{'g':{'b':true}}",
        "000B10010C"
    )]
    [InlineData("AVRO", "{'type':'int','logicalType':'date'}", "'1969-12-31'", "01")]
    [InlineData("AVRO", "{'type':'int','logicalType':'time-millis'}", "'00:00:01.001'", "D20F")]
    [InlineData("AVRO", "{'type':'int','logicalType':'time-millis'}", "-1", "01")]
    [InlineData("AVRO", "{'type':'long','logicalType':'timestamp-nanos'}", "'1969-12-31T23:59:59.999999999Z'", "01")]
    [InlineData("AVRO", "{'type':'long','logicalType':'local-timestamp-micros'}", "'1970-01-01T00:00:00.000001'", "02")]
    [InlineData("AVRO", Timestamp, "9223372036854775807", "FEFFFFFFFFFFFFFFFF01")]
    [InlineData(
        "PROTOBUF",
        "syntax='proto2'; package p; message A { extensions 2; } extend A { optional int32 x = 2; }",
        "{'[p.x]':0}",
        "001000"
    )]
    [InlineData(
        "PROTOBUF",
        "import 'google/protobuf/struct.proto'; message A { oneof o { google.protobuf.NullValue n = 1; } }",
        "{'n':null}",
        "000800"
    )]
    public void Json_and_bytes_convert_in_both_directions(string type, string text, string json, string hex)
    {
        Assert.Equal(hex, Convert.ToHexString(Encode(Parse(type, text), json)));
        Assert.Equal(Quoted(json), Decode(Parse(type, text), Convert.FromHexString(hex)));
    }

    [Theory]
    [InlineData("-5e-02", "FB")]
    [InlineData("0.0120E+2", "78")]
    [InlineData("0e99", "00")]
    public void A_decimal_may_have_an_exponent(string json, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(Encode(Parse("AVRO", Money), json)));

    [Theory]
    [InlineData("AVRO", Money, "1e-3", "expected decimal(4, 2)")]
    [InlineData("AVRO", Money, "1e2000000000", "expected decimal(4, 2)")]
    [InlineData("AVRO", Money, "1.234", "expected decimal(4, 2)")]
    [InlineData("AVRO", Money, "'1.23'", "expected decimal(4, 2)")]
    [InlineData("AVRO", "{'type':'record','name':'R','fields':[]}", "{'a':1}", "$.a: record R has no such field")]
    [InlineData("PROTOBUF", "message A { uint32 a = 1; }", "{'a':-1}", "$.a: expected uint32")]
    [InlineData(
        "JSON",
        "{'items':{'maximum':9007199254740992}}",
        "[9007199254740993]",
        "$[]: 9007199254740993 violates maximum"
    )]
    [InlineData("AVRO", "'float'", "1e300", "expected float")]
    [InlineData("AVRO", "'float'", "1e-300", "expected float")]
    [InlineData("AVRO", "'double'", "1e400", "expected double")]
    [InlineData("PROTOBUF", "message A { float a = 1; }", "{'a':1e300}", "$.a: 1e300 is out of range for float")]
    [InlineData("AVRO", Timestamp, "'2026-01-02T03:04:05'", "such as \"1970-01-01T00:00:00.000Z\"")]
    [InlineData("AVRO", Timestamp, "'2026-01-02T03:04:05.0001Z'", "such as")]
    public void A_mismatch_names_the_field(string type, string text, string json, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<SchemaException>(() => Encode(Parse(type, text), json)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("['null','double','long']", "9007199254740993", "{'long':9007199254740993}")]
    [InlineData("['double','long']", "1152921504606847000", "{'long':1152921504606847000}")]
    [InlineData("['float','double']", "1e300", "{'double':1E+300}")]
    [InlineData("['float','double']", "0.123456789012345678901", "{'double':0.12345678901234568}")]
    [InlineData("['float','double']", "0.5", "{'float':0.5}")]
    [InlineData("['float','double']", "19.99", "{'double':19.99}")]
    [InlineData("['double'," + Money + "]", "19.99", "{'bytes':19.99}")]
    [InlineData("[" + Timestamp + ",'string']", "'1970-01-01T00:00:00Z'", "{'string':'1970-01-01T00:00:00Z'}")]
    [InlineData("['null','float']", "0.123456789", "0.12345679")]
    [InlineData(
        "[{'type':'map','values':'float'},{'type':'record','name':'R','fields':[{'name':'a','type':'long'}]}]",
        "{'a':16777217}",
        "{'R':{'a':16777217}}"
    )]
    [InlineData(Timestamp, "'1970-01-01T01:00:00.5+01:00'", "'1970-01-01T00:00:00.500Z'")]
    [InlineData(Timestamp, "500", "'1970-01-01T00:00:00.500Z'")]
    public void Avro_stores_a_value_as_exactly_as_its_type_allows(string text, string json, string stored) =>
        Assert.Equal(Quoted(stored), Decode(Parse("AVRO", text), Encode(Parse("AVRO", text), json)));

    [Fact]
    public void An_unknown_protobuf_field_is_shown_with_a_warning()
    {
        var (json, warning) = Parse("PROTOBUF", "message A { bool a = 1; }")
            .Decode(Convert.FromHexString("00080110071A0161"));

        Assert.Equal(Quoted("{'a':true,'2':[7],'3':['YQ==']}"), Encoding.UTF8.GetString(json));
        Assert.Contains("A has no field 2", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "{'credit':5}", false)]
    [InlineData(1, "{'credit':5}", true)]
    [InlineData(2, "{'debit':5}", false)]
    public void A_message_index_with_two_meanings_gets_a_warning(byte index, string expected, bool warns)
    {
        var schema = Parse(
            "PROTOBUF",
            "message E { map<bool, bool> m = 1; message C { int32 credit = 1; } message D { int32 debit = 1; } }"
        );

        var (json, warning) = schema.Decode((byte[])[4, 0, (byte)(2 * index), 8, 5]);

        Assert.Equal((Quoted(expected), warns), (Encoding.UTF8.GetString(json), warning is not null));
    }

    [Fact]
    public void Protobuf_matches_generated_code()
    {
        var json = Quoted(
            "{'count':0,'mean':'NaN','bucket_counts':[1,'-2'],'bucketOptions':{'linearBuckets':{'width':0.1}},'exemplars':[{'timestamp':'2026-01-02T03:04:05.600Z'}]}"
        );
        var (schema, message) = (
            SchemaParser.Parse("PROTOBUF", Distribution.Descriptor.File.SerializedData.ToBase64()),
            Distribution.Parser.ParseJson(json)
        );

        Assert.Equal([0, .. message.ToByteArray()], Encode(schema, json));
        Assert.Equal(JsonNode.Parse(message.ToString())?.ToJsonString(), Decode(schema, Encode(schema, json)));
        Assert.Equal(Quoted("{'max':2}"), Decode(schema, Encode(schema, "{'max':2}", "Range")));
    }

    [Fact]
    public void An_import_falls_back_to_the_references_that_no_import_names()
    {
        var part = Parse("PROTOBUF", "message P { int32 n = 1; }");
        var whole = Parse("PROTOBUF", "import 'p.proto'; message W { P p = 1; }", ("P", part));

        Assert.Equal(Quoted("{'p':{'n':1}}"), Decode(whole, Encode(whole, "{'p':{'n':1}}")));
        Assert.Throws<SchemaException>(() =>
            Parse("PROTOBUF", "import 'p.proto'; import 'q.proto';", ("p.proto", part))
        );
    }
}

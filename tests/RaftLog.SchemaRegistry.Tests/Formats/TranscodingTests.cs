using System.Text.Json.Nodes;
using Google.Api;
using Google.Protobuf;
using RaftLog.Schemas;

namespace RaftLog.SchemaRegistry.Tests.Formats;

public class TranscodingTests
{
    private const string Money = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";

    [Theory]
    [InlineData("AVRO", "['null','string']", "'a'", "020261")]
    [InlineData("AVRO", "['int','long']", "{'long':-1}", "0201")]
    [InlineData("AVRO", Money, "-0.05", "FB")]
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
    public void Json_and_bytes_convert_in_both_directions(string type, string text, string json, string hex)
    {
        Assert.Equal(hex, Convert.ToHexString(Encode(Parse(type, text), json)));
        Assert.Equal(Quoted(json), Decode(Parse(type, text), Convert.FromHexString(hex)));
    }

    [Theory]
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
    public void A_mismatch_names_the_field(string type, string text, string json, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<SchemaException>(() => Encode(Parse(type, text), json)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Protobuf_matches_generated_code()
    {
        var json = Quoted(
            "{'count':0,'mean':'NaN','bucket_counts':[1,'-2'],'bucketOptions':{'linearBuckets':{'width':0.1}},'exemplars':[{'timestamp':'2026-01-02T03:04:05.600Z'}]}"
        );
        var (schema, message) = (
            ParsedSchema.Parse("PROTOBUF", Distribution.Descriptor.File.SerializedData.ToBase64()),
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

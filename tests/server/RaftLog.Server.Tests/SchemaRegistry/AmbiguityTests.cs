using RaftLog.Client.SchemaRegistry;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>The registry rejects what it would otherwise have to guess or ignore.</summary>
public class AmbiguityTests : BrokerTest
{
    private const string Money = "{'type':'record','name':'Money','fields':[{'name':'@','type':'long'}]}";
    private const string Line = "{'type':'record','name':'Line','fields':[{'name':'m','type':'Money'}]}";
    private const string ProtoMoney = "syntax='proto3'; message Money { int64 @ = 1; }";

    [Theory]
    [InlineData(SchemaFormat.Avro, Money, Line, "['Line','Money']", "m", "m")]
    [InlineData(SchemaFormat.Avro, Money, Line, "['Line','Money']", "m", "other")]
    [InlineData(
        SchemaFormat.Json,
        "{'required':['@']}",
        "{'$ref':'m'}",
        "{'allOf':[{'$ref':'l'},{'$ref':'m'}]}",
        "m",
        "m"
    )]
    [InlineData(
        SchemaFormat.Json,
        "{'$id':'urn:m','required':['@']}",
        "{'$ref':'urn:m'}",
        "{'allOf':[{'$ref':'l'},{'$ref':'urn:m'}]}",
        "m",
        "other"
    )]
    [InlineData(
        SchemaFormat.Protobuf,
        ProtoMoney,
        "syntax='proto3'; import 'm';",
        "syntax='proto3'; import 'l'; import 'm';",
        "m",
        "m"
    )]
    [InlineData(
        SchemaFormat.Protobuf,
        ProtoMoney,
        "syntax='proto3'; import public 'm';",
        "syntax='proto3'; import 'l'; import 'other';",
        "m",
        "other"
    )]
    public async Task Two_versions_of_a_referenced_schema_conflict(
        SchemaFormat format,
        string money,
        string line,
        string order,
        string indirectName,
        string directName
    )
    {
        await Api.SendAsync("PUT /config", new { compatibility = "NONE" });
        await RegisterAsync("money", format, money.Replace("@", "cents", StringComparison.Ordinal));
        await RegisterAsync("money", format, money.Replace("@", "euros", StringComparison.Ordinal));
        await RegisterAsync("line", format, line, new SchemaReference(indirectName, "money", 1));

        await RegisterAsync("order", format, order, new("l", "line", 1), new(directName, "money", 1));
        var conflict = await Assert.ThrowsAsync<SchemaRegistryException>(() =>
            RegisterAsync("order", format, order, new("l", "line", 1), new(directName, "money", 2))
        );

        Assert.Equal(42201, conflict.ErrorCode);
        Assert.Contains("two different definitions", conflict.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AVRO", "{'type':'enum','name':'E','symbols':['A'],'doc':'@'}", "'E'")]
    [InlineData("JSON", "{'description':'@'}", "{'$ref':'m'}")]
    [InlineData("PROTOBUF", "option java_package = '@'; message M {}", "import 'm';")]
    public void Versions_that_differ_only_in_documentation_do_not_conflict(string type, string part, string user)
    {
        var indirect = Parse(type, user, ("m", Parse(type, part)));

        Assert.Null(Parse(type, user, ("l", indirect), ("m", Parse(type, part.Replace('@', 'b')))).Conflict);
    }

    [Theory]
    [InlineData("extend Base { optional int32 a = 9; }", "extend Base { optional int32 b = 9; }", "'Base.9'")]
    [InlineData("extend Base { optional int32 a = 1; }", "", "'Base.1'")]
    [InlineData("message M { optional int32 a = 1; }", "message M {}", "'M'")]
    public void Protobuf_files_that_are_not_imported_directly_can_conflict(string first, string second, string name)
    {
        var root = Parse("PROTOBUF", "message Base { optional int32 id = 1; extensions 9; }");
        ParsedSchema Via(string path, string body) =>
            Parse("PROTOBUF", $"import '{path}';", (path, Parse("PROTOBUF", $"import 'base'; {body}", ("base", root))));

        var top = Parse("PROTOBUF", "import 'x'; import 'y';", ("x", Via("a", first)), ("y", Via("b", second)));

        Assert.Contains(name, top.Conflict, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stored_schema_with_a_conflict_is_read_with_a_warning_and_not_written()
    {
        var line = Parse("AVRO", Line, ("m", Parse("AVRO", Money.Replace("@", "cents", StringComparison.Ordinal))));
        var order = Parse("AVRO", $"['Line',{Money.Replace("@", "euros", StringComparison.Ordinal)}]", ("l", line));

        Assert.Contains("'Money'", order.Decode((byte[])[2, 0]).Warning, StringComparison.Ordinal);
        Assert.Throws<SchemaException>(() => Encode(order, "{'euros':1}"));
    }

    [Fact]
    public async Task A_context_is_rejected_even_if_the_id_is_cached()
    {
        await Api.RegisterAsync("s", RecordOf(), "id 1 v1");
        foreach (var subject in (string[])["", "s", ":.:s", ":.:"])
            Assert.True((await Api.SendAsync($"GET /schemas/ids/1?subject={subject}")).TryGetProperty("schema", out _));

        await Api.ExpectAsync("GET /schemas/ids/1?subject=:.staging:s", "error 42208");
        await Api.ExpectAsync("GET /schemas/ids/1/versions?subject=:.staging:", "error 42208");
    }

    [Fact]
    public async Task An_unsupported_field_is_rejected_unless_it_has_its_default()
    {
        var schema = RecordOf();
        await Api.ExpectAsync(
            "POST /subjects/s/versions",
            "error 42210",
            new { schema, schemaTagsToAdd = (object[])[new { tags = "PII" }] }
        );
        await Api.ExpectAsync(
            "POST /subjects/s/versions",
            "id 1 v1",
            new { schema, schemaTagsToAdd = Array.Empty<string>() }
        );
        await Api.ExpectAsync("PUT /config", "error 42210", new { compatibility = "FULL", validateFields = true });
        await Api.ExpectAsync(
            "PUT /config",
            "{'compatibility':'FULL'}",
            new { compatibilityLevel = "FULL", validateFields = false }
        );
        await Api.ExpectAsync("GET /schemas?ruleType=CEL", "error 42210");
    }
}

using System.Text.Json;
using Avro.Generic;
using Avro.IO;
using CsCheck;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry.Formats;

public class CompatibilityTests
{
    private static readonly string[] Values =
    [
        "null",
        "true",
        "0",
        "1",
        "2",
        "1.5",
        "''",
        "'a'",
        "'b'",
        "'ab'",
        "[]",
        "[1]",
        "[1,1]",
        "['a',1]",
        "[null]",
        "[[1]]",
        "{}",
        "{'a':1}",
        "{'a':'a'}",
        "{'b':'b'}",
        "{'a':null}",
        "{'a':1.5,'b':1}",
        "{'a':'b','b':'a'}",
        "{'ab':1}",
        "{'c':1}",
        "{'a':{'a':1}}",
        "{'a':[1]}",
    ];

    [Theory]
    [InlineData("AVRO", "'long'", "['int','long']", "")]
    [InlineData("AVRO", "'int'", "['null','int']", "$ TYPE_MISMATCH")]
    [InlineData(
        "AVRO",
        "{'type':'record','name':'R','fields':[{'name':'a','type':'int','default':'x'}]}",
        "{'type':'record','name':'R','fields':[]}",
        "$.a READER_FIELD_MISSING_DEFAULT_VALUE"
    )]
    [InlineData("JSON", "{'properties':{'a':{'type':'string'}}}", "{}", "$.a PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL")]
    [InlineData(
        "JSON",
        "{'properties':{'a':{'type':'string'}},'additionalProperties':false}",
        "{'additionalProperties':false}",
        ""
    )]
    [InlineData(
        "JSON",
        "{'additionalProperties':false}",
        "{'properties':{'a':{}},'additionalProperties':false}",
        "$.a PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
    )]
    [InlineData("JSON", "{'oneOf':[{'type':'null'},{'type':'number'}]}", "{'type':['integer','null']}", "")]
    [InlineData("JSON", "{'items':{'$ref':'#'},'maxItems':3}", "{'items':{'$ref':'#'},'maxItems':2}", "")]
    [InlineData("JSON", "{'required':['a'],'properties':{'a':{'default':1}}}", "{}", "")]
    [InlineData(
        "JSON",
        "{'required':['a'],'properties':{'a':{'type':'string','default':1}}}",
        "{'additionalProperties':false}",
        "$.a REQUIRED_PROPERTY_ADDED"
    )]
    [InlineData(
        "JSON",
        "{'not':{'type':'object'}}",
        "{'not':{'required':['a'],'properties':{'a':{'default':1}}}}",
        "$ NOT_EXTENDED"
    )]
    [InlineData(
        "JSON",
        "{'if':{'required':['a'],'properties':{'a':{'default':1}}},'else':false}",
        "{}",
        "$ NOT_ALLOWED"
    )]
    [InlineData("JSON", "{'enum':[1]}", "{'enum':[1.0,2]}", "$ VALUE_REMOVED")]
    [InlineData(
        "JSON",
        "{'type':'object','oneOf':[{'properties':{'k':{'const':1}}},{'properties':{'k':{'const':2}}}]}",
        "{'type':'object','required':['k'],'properties':{'k':{'const':1}}}",
        ""
    )]
    [InlineData(
        "PROTOBUF",
        "message A { int64 renamed = 1; string added = 3; }",
        "message A { int32 a = 1; bool b = 2; }",
        ""
    )]
    [InlineData("PROTOBUF", "message A {}", "message A { optional int32 a = 1; map<string, A> m = 2; }", "")]
    [InlineData(
        "PROTOBUF",
        "message A { sint32 a = 1; }",
        "message A { int32 a = 1; }",
        "A.a FIELD_SCALAR_KIND_CHANGED"
    )]
    [InlineData(
        "PROTOBUF",
        "message A { extensions 9; } extend A { optional string e = 9; }",
        "message A { extensions 9; } extend A { optional int32 e = 9; }",
        "e FIELD_SCALAR_KIND_CHANGED"
    )]
    [InlineData("PROTOBUF", "message A {}", "message A { message B {} }", "A.B MESSAGE_REMOVED")]
    [InlineData(
        "PROTOBUF",
        "message A { oneof o { bool a = 1; bool b = 2; } }",
        "message A { bool a = 1; bool b = 2; }",
        "A.o MULTIPLE_FIELDS_MOVED_TO_ONEOF"
    )]
    [InlineData(
        "PROTOBUF",
        "syntax='proto2'; message A { required bool a = 1; }",
        "message A {}",
        "A.a REQUIRED_FIELD_ADDED"
    )]
    public void The_verdict_names_the_field(string type, string reader, string writer, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ';',
                Parse(type, reader)
                    .FindIncompatibilities(Parse(type, writer))
                    .Select(static each => $"{each.Path} {each.Code}")
            )
        );

    [Theory]
    [InlineData("{'oneOf':[@]}")]
    [InlineData("{'not':{'anyOf':[@]}}")]
    [InlineData("{'if':{'oneOf':[@]},'then':{'minLength':1}}")]
    [InlineData("{'anyOf':[@],'unevaluatedProperties':false}")]
    [InlineData("{'$ref':'http://json-schema.org/draft-07/schema#'}")]
    [InlineData("{'patternProperties':{'(?R)':{'type':'null'}},'properties':{'a':{}}}")]
    [InlineData("{'$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}}")]
    public void An_unchanged_json_subschema_needs_no_proof(string part)
    {
        var writer = Closed(part.Replace("@", Constants(300, "old"), StringComparison.Ordinal), "");
        var reader = Closed(
            part.Replace("@", Constants(300, "new"), StringComparison.Ordinal),
            ",'note':{'type':'string'}"
        );

        Assert.Empty(reader.FindIncompatibilities(writer));
        Assert.Equal("$.note", Assert.Single(writer.FindIncompatibilities(reader)).Path);
    }

    [Fact]
    public void A_large_oneOf_can_gain_a_constant() =>
        Assert.Empty(
            Closed($"{{'oneOf':[{Constants(301, "")}]}}", "")
                .FindIncompatibilities(Closed($"{{'oneOf':[{Constants(300, "")}]}}", ""))
        );

    [Fact]
    public void A_compatible_json_reader_accepts_the_writers_values_according_to_JsonSchemaNet()
    {
        var schemas = Nested(
            [
                "{}",
                "{'type':'integer'}",
                "{'type':['number','null']}",
                "{'type':'string'}",
                "{'type':'object'}",
                "{'enum':[1,'a']}",
                "{'minimum':1}",
                "{'exclusiveMaximum':1}",
                "{'multipleOf':2}",
                "{'maxLength':1}",
                "{'pattern':'^a'}",
                "{'required':['a']}",
                "{'uniqueItems':true}",
                "{'items':{'$ref':'#'}}",
            ],
            [
                "{'allOf':[@1,@2]}",
                "{'anyOf':[@1,@2]}",
                "{'oneOf':[@1,@2]}",
                "{'not':@1}",
                "{'if':@1,'then':@2}",
                "{'if':@1,'else':@2}",
                "{'properties':{'a':@1,'b':@2},'additionalProperties':false}",
                "{'properties':{'a':@1},'additionalProperties':@2}",
                "{'patternProperties':{'^a':@1},'additionalProperties':@2}",
                "{'prefixItems':[@1],'items':@2}",
                "{'contains':@1}",
                "{'dependentSchemas':{'a':@1}}",
                "{'propertyNames':@1}",
                "{'allOf':[{'properties':{'a':@1}}],'unevaluatedProperties':@2}",
                "{'anyOf':[{'properties':{'a':@1}},@2],'unevaluatedProperties':false}",
                "{'oneOf':[{'type':'string'},@1,@2]}",
                "{'oneOf':[@1,{'properties':{'a':@2},'additionalProperties':false},{'required':['b']}]}",
            ]
        );
        schemas
            .Array[40]
            .ForAll(
                static texts =>
                {
                    var all = texts
                        .Select(static each =>
                            Quoted($"{{'$schema':'https://json-schema.org/draft/2020-12/schema','allOf':[{each}]}}")
                        )
                        .Select(static text =>
                        {
                            var oracle = Json.Schema.JsonSchema.FromText(text, new() { SchemaRegistry = new() });
                            return (
                                Text: text,
                                Schema: Parse("JSON", text),
                                Valid: Values
                                    .Where(value => oracle.Evaluate(JsonElement.Parse(Quoted(value))).IsValid)
                                    .ToHashSet()
                            );
                        })
                        .ToList();
                    foreach (var writer in all)
                    {
                        Assert.True(
                            writer.Valid.SetEquals(Values.Where(value => TryEncode(writer.Schema, value) is not null)),
                            $"Validation differs for {writer.Text}"
                        );
                        foreach (var reader in all.Where(each => !each.Valid.IsSupersetOf(writer.Valid)))
                            Assert.True(
                                reader.Schema.FindIncompatibilities(writer.Schema).Count > 0,
                                $"{reader.Text} cannot read {writer.Text}"
                            );
                    }
                },
                runs: 3
            );
    }

    [Fact]
    public void A_compatible_avro_reader_decodes_the_writers_values_with_ApacheAvro() =>
        Nested(
            [
                "'int'",
                "'long'",
                "'double'",
                "'string'",
                "['null','int']",
                "['string','long','null']",
                "{'type':'enum','name':'E@n','symbols':['a']}",
                "{'type':'enum','name':'E@n','symbols':['b','a']}",
            ],
            [
                "{'type':'array','items':@1}",
                "{'type':'map','values':@1}",
                "{'type':'record','name':'R@n','fields':[{'name':'a','type':@1}]}",
                "['null',{'type':'record','name':'R@n','fields':[{'name':'a','type':@1},{'name':'b','type':@2}]}]",
                "{'type':'record','name':'R@n','fields':[{'name':'a','type':@1},{'name':'b','type':'int','default':1}]}",
            ]
        )
            .Array[40]
            .ForAll(
                static texts =>
                {
                    var all = texts
                        .Select(static each =>
                            Quoted(string.Concat(each.Split("@n").Select(static (part, i) => i == 0 ? part : i + part)))
                        )
                        .Select(static text => (Ours: Parse("AVRO", text), Oracle: Avro.Schema.Parse(text)))
                        .ToList();
                    foreach (
                        var (writer, bytes) in all.SelectMany(
                            static each => Values.Select(value => TryEncode(each.Ours, value)).OfType<byte[]>(),
                            ValueTuple.Create
                        )
                    )
                    {
                        Assert.Equal(bytes, Encode(writer.Ours, Decode(writer.Ours, bytes)));
                        foreach (
                            var reader in all.Where(each => each.Ours.FindIncompatibilities(writer.Ours).Count == 0)
                        )
                        {
                            using var input = new MemoryStream(bytes);
                            new DefaultReader(writer.Oracle, reader.Oracle).Read<object?>(
                                null,
                                new BinaryDecoder(input)
                            );
                            Assert.Equal(bytes.Length, input.Position);
                        }
                    }
                },
                runs: 3
            );

    [Fact]
    public void A_compatible_protobuf_reader_decodes_the_writers_values()
    {
        var all = (
            from label in (string[])["", "repeated"]
            from type in (string[])
                ["int32", "uint64", "sint32", "fixed32", "float", "double", "bool", "string", "bytes", "A"]
            select Parse("PROTOBUF", $"message A {{ {label} {type} a = 1; }}")
        ).ToList();
        foreach (
            var (writer, bytes) in all.SelectMany(
                static each => Values.Select(value => TryEncode(each, $"{{'a':{value}}}")).OfType<byte[]>(),
                ValueTuple.Create
            )
        )
            Assert.All(all.Where(reader => reader.FindIncompatibilities(writer).Count == 0), reader =>
                Assert.Equal(bytes.Length > 1, Decode(reader, bytes) != "{}")
            );
    }

    private static string Constants(int count, string title) =>
        string.Join(',', Enumerable.Range(0, count).Select(i => $"{{'const':'C{i}','title':'{title}'}}"));

    private static ParsedSchema Closed(string part, string more) =>
        Parse(
            "JSON",
            $"{{'$schema':'https://json-schema.org/draft/2020-12/schema','additionalProperties':false,'properties':{{'part':{part}{more}}}}}"
        );

    private static byte[]? TryEncode(ParsedSchema schema, string json)
    {
        try
        {
            return Encode(schema, json);
        }
        catch (SchemaException)
        {
            return null;
        }
    }

    private static Gen<string> AnyOf(string[] texts) => Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    /// <summary>Generates schemas by filling the holes <c>@1</c> and <c>@2</c> of templates.</summary>
    private static Gen<string> Nested(string[] leaves, string[] templates, int depth = 2) =>
        depth == 0
            ? AnyOf(leaves)
            : Gen.Select(
                AnyOf([.. leaves, .. templates, .. templates]),
                Nested(leaves, templates, depth - 1).Array[2],
                static (template, holes) =>
                    template
                        .Replace("@1", holes[0], StringComparison.Ordinal)
                        .Replace("@2", holes[1], StringComparison.Ordinal)
            );
}

using Google.Protobuf.Reflection;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry.Formats;

public class ParsingTests
{
    [Theory]
    [InlineData("AVRO", "{'type':\n  'strng'}", "line 2, column 3: unknown type 'strng'")]
    [InlineData("AVRO", "{'doc':'é',}", "line 1, column 12: invalid JSON")]
    [InlineData("AVRO", "['int','int']", "column 8: the union contains int twice")]
    [InlineData("AVRO", "{'type':'enum','name':'a-b','symbols':[]}", "'a-b' is not a valid name")]
    [InlineData("AVRO", "{'type':'record','name':'R'}", "\"fields\" is missing")]
    [InlineData("AVRO", "'\\ud800'", "surrogate")]
    [InlineData("JSON", "{\r\n'type':'text'}", "line 2, column 8: unknown type")]
    [InlineData("JSON", "{'$ref':'other.json'}", "never downloads")]
    [InlineData("JSON", "{\n'$id':'http://['}", "line 2, column 7: 'http://[' is not a valid URI")]
    [InlineData("JSON", "{'id':'http://[','$schema':'/draft-04/'}", "line 1, column 7: 'http://[' is not a valid URI")]
    [InlineData("JSON", "{'$ref':'http://['}", "line 1, column 9: 'http://[' is not a valid URI")]
    [InlineData("JSON", "{'allOf':[{'$ref':'#'}]}", "loop")]
    [InlineData("PROTOBUF", "message A { B b = 1; }", "line 2, column 13: unknown type 'B'")]
    [InlineData("PROTOBUF", "message A { int32 a = 8; int32 b = 010; }", "which 'a' already uses")]
    [InlineData("PROTOBUF", "message A { int32 a = 1 }", "column 25: expected ';'")]
    [InlineData("PROTOBUF", "import 'other.proto';", "line 2, column 8: the import 'other.proto' is not found")]
    [InlineData("PROTOBUF", "enum E { A = 0; B = 0; }", "allow_alias")]
    [InlineData("PROTOBUF", "option java_package = 3;", "not a valid string")]
    public void An_invalid_schema_is_rejected_with_its_position(string type, string text, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<SchemaException>(() => Parse(type, text)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("JSON", "{'id':'http://[','$defs':{'a':1}}")]
    [InlineData("JSON", "{'$defs':{'a':{'id':'#x'}},'items':{'$ref':'#x'}}")]
    [InlineData("JSON", "{'$id':'urn:a','$ref':'urn:a#/definitions/b','definitions':{'b':{}}}")]
    [InlineData("JSON", "{'items':{'$ref':'http://json-schema.org/draft-04/schema#/properties/title'}}")]
    [InlineData("PROTOBUF", "edition='2026'; export message A {}")]
    [InlineData(
        "PROTOBUF",
        "edition='2023'; import 'google/protobuf/java_features.proto'; option features.(pb.java).utf8_validation = VERIFY;"
    )]
    [InlineData(
        "PROTOBUF",
        "edition='2023'; import 'google/protobuf/go_features.proto'; option features.(pb.go).api_level = API_OPAQUE;"
    )]
    [InlineData(
        "PROTOBUF",
        "edition='2023'; import 'google/protobuf/cpp_features.proto'; message A { string a = 1 [features.(pb.cpp).string_type = VIEW]; }"
    )]
    [InlineData(
        "PROTOBUF",
        "import 'confluent/type/variant.proto'; message A { confluent.type.Variant a = 1 [(confluent.field_meta) = {rules: [{name: 'n'}]}]; }"
    )]
    [InlineData(
        "PROTOBUF",
        "import 'google/protobuf/any.proto'; import 'google/protobuf/descriptor.proto'; message N { int32 n = 1; } extend google.protobuf.FileOptions { google.protobuf.Any a = 50001; } option (a) = {[type.googleapis.com/N] {n: 1}};"
    )]
    [InlineData(
        "PROTOBUF",
        "syntax='proto2'; message S { option message_set_wire_format = true; extensions 4 to max; } extend S { optional S s = 2147483646; }"
    )]
    public void A_valid_schema_is_accepted_in_each_stored_form(string type, string text)
    {
        var schema = Parse(type, text);

        foreach (var form in (SchemaForm[])[SchemaForm.Canonical, SchemaForm.Normalized, SchemaForm.Serialized])
            Assert.Equal(
                schema.Print(SchemaForm.NormalizedIdentity),
                SchemaParser.Parse(type, schema.Print(form)).Print(SchemaForm.NormalizedIdentity)
            );
    }

    /// <summary>Stored fingerprints depend on these forms, so the expected texts must never change.</summary>
    [Theory]
    [InlineData("AVRO", SchemaForm.Identity, "\uFEFF/* c */ {'type':'int'}", "'int'")]
    [InlineData(
        "AVRO",
        SchemaForm.Identity,
        "{'z':1,'a':2,'fields':[{'default':null,'type':['null','n.R'],'name':'f'}],'name':'n.R','type':'record'}",
        "{'type':'record','name':'R','namespace':'n','fields':[{'name':'f','type':['null','R'],'default':null}],'z':1,'a':2}"
    )]
    [InlineData("AVRO", SchemaForm.NormalizedIdentity, "{'z':1,'a':2,'type':'int'}", "{'type':'int','a':2,'z':1}")]
    [InlineData("JSON", SchemaForm.Identity, "{ 'type': 'number', 'maximum': 1.0 }", "{'type':'number','maximum':1.0}")]
    [InlineData("JSON", SchemaForm.NormalizedIdentity, "{'type':'null','title':'é'}", "{'title':'é','type':'null'}")]
    [InlineData(
        "PROTOBUF",
        SchemaForm.Canonical,
        "package p; message A { A a = 2; } // c\nmessage B {}",
        "syntax = 'proto3';\npackage p;\n\nmessage A {\n  A a = 2;\n}\nmessage B {}\n"
    )]
    [InlineData(
        "PROTOBUF",
        SchemaForm.NormalizedIdentity,
        "message A { A a = 2; bool b = 1 [(confluent.field_meta).tags = 'x']; }",
        "syntax = 'proto3';\n\nmessage A {\n  bool b = 1 [(confluent.field_meta) = {tags: 'x'}];\n  .A a = 2;\n}\n"
    )]
    [InlineData(
        "PROTOBUF",
        SchemaForm.Identity,
        "message A { message B {} repeated MEntry m = 1; message MEntry { option map_entry = true; bool key = 1; bool value = 2; } }",
        "syntax = 'proto3';\n\nmessage A {\n  map<bool, bool> m = 1;\n\n  message B {}\n}\n"
    )]
    public void The_printed_forms_are_stable(string type, SchemaForm form, string text, string expected) =>
        Assert.Equal(Quoted(expected), Parse(type, text).Print(form));

    [Fact]
    public void An_invalid_avro_default_fails_only_the_strict_check() =>
        Assert.Throws<SchemaException>(
            Parse(
                "AVRO",
                "{'type':'record','name':'R','fields':[{'name':'a','type':'int','default':null}]}"
            ).ValidateStrictly
        );

    [Fact]
    public void Descriptors_of_protoc_keep_their_identity_and_message_indexes_as_text()
    {
        Dictionary<FileDescriptor, ParsedSchema> done = [];
        Load(Google.Api.ServiceReflection.Descriptor);
        Assert.True(done.Count > 20);

        ParsedSchema Load(FileDescriptor file)
        {
            var imports = file
                .Dependencies.Select(each => (each.Name, done.GetValueOrDefault(each) ?? Load(each)))
                .ToList();
            var schema = SchemaParser.Parse("PROTOBUF", file.SerializedData.ToBase64(), imports);
            var serialized = SchemaParser
                .Parse("PROTOBUF", schema.Print(SchemaForm.Canonical), imports)
                .Print(SchemaForm.Serialized);
            Assert.Equal(
                schema.Print(SchemaForm.Identity),
                SchemaParser.Parse("PROTOBUF", serialized, imports).Print(SchemaForm.Identity)
            );
            Assert.Equal(
                Outline(file.ToProto().MessageType),
                Outline(FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(serialized)).MessageType)
            );
            return done[file] = schema;
        }

        static string Outline(IEnumerable<DescriptorProto> messages) =>
            string.Concat(
                messages.Select(static each => $"{each.Name}:{each.Field.Count}({Outline(each.NestedType)})")
            );
    }
}

using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using RaftLog.Fuzz.Mutation;
using RaftLog.Schemas;

namespace RaftLog.Fuzz.Targets;

/// <summary>
/// Fuzzes the three schema formats. The only permitted failure is <see cref="SchemaException"/>, and printing an
/// accepted schema must not change its identity.
/// </summary>
internal sealed partial class SchemaTarget : FuzzTarget
{
    private const string Value = """{"a":1,"b":["X"],"c":{"k":{"a":2}},"d":1.5}""";

    private static readonly (string Type, string Text)[] Corpus =
    [
        (
            "AVRO",
            """
            {"type":"record","name":"R","namespace":"n","aliases":["m.Q"],"fields":[{"name":"a","type":["null","int","R"],"order":"ignore"},
            {"name":"b","type":{"type":"array","items":{"type":"enum","name":"E","symbols":["X","Y"],"default":"X"}},"default":[]},
            {"name":"c","type":{"type":"map","values":"R"},"default":{},"doc":"\u00e9"},
            {"name":"d","type":{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4,"scale":1},"default":"ab"}]}
            """
        ),
        (
            "JSON",
            """
            {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"urn:s","type":["object","null"],"required":["a"],
            "properties":{"a":{"oneOf":[{"enum":[1,2,1e400]},{"not":{"minimum":0}}]},"b":{"prefixItems":[{"pattern":"^(X|[^a-c\\d]{1,2}?)(?!\\1.)"}],"contains":true},
            "c":{"patternProperties":{"k":{"$ref":"#"}}},"d":{"$ref":"#/$defs/d"}},"unevaluatedProperties":false,
            "$defs":{"d":{"$anchor":"d","if":{"multipleOf":0.5},"else":{"const":{}},"dependentRequired":{"a":["b"]}}}}
            """
        ),
        (
            "PROTOBUF",
            """
            syntax = "proto2"; package p; import "google/protobuf/wrappers.proto"; option java_package = "\x41"; // c
            message M { oneof o { sint32 a = 1 [default = -0x2]; } repeated E b = 2 [packed = true]; map<string, M> c = 3;
            optional google.protobuf.DoubleValue d = 4 [(confluent.field_meta) = { tags: ["t"] }, (x).y = 1];
            optional group G = 5 { required bytes e = 1; } reserved 7 to 8; extensions 9 to max; }
            enum E { X = 0; } extend M { optional float f = 9; } service S { rpc R (M) returns (stream .p.M); }
            """
        ),
    ];

    private ParsedSchema[] _originals = [];
    private long _accepted;

    public override string Name => "schemas";

    public override string Summary => "Avro, JSON and Protobuf schemas, and the data that they decode";

    public override void Prepare(ulong seed) =>
        _originals = [.. Corpus.Select(static each => SchemaParser.Parse(each.Type, each.Text))];

    public override FuzzWorker CreateWorker() => new Worker(_originals);

    public override void Collect(FuzzWorker worker) => _accepted += ((Worker)worker).Accepted;

    public override string Describe() => $"{_accepted} mutated schemas were valid";

    public override IEnumerable<FuzzCheck> Judge(long executions) =>
        [new("some are valid, and some are not", _accepted > 0 && _accepted < executions, Describe())];

    [GeneratedRegex("""("[^"]*"|[\w.]+)""")]
    private static partial Regex Word();

    private sealed class Worker(ParsedSchema[] originals) : FuzzWorker
    {
        private readonly FuzzBuffer _buffer = new();
        private string _text = "";

        public long Accepted { get; private set; }

        public override void Execute(FuzzRandom random)
        {
            var index = random.Next(originals.Length);
            var (type, text) = Corpus[index];
            _text = random.Next(3) switch
            {
                0 => Encoding.UTF8.GetString(Mutate(Encoding.UTF8.GetBytes(text), random)),
                1 when type == "PROTOBUF" => Convert.ToBase64String(
                    Mutate(Convert.FromBase64String(originals[index].Print(SchemaForm.Serialized)), random)
                ),
                _ => ReplaceWord(ReplaceWord(text, random), random),
            };
            try
            {
                var schema = SchemaParser.Parse(type, _text);
                Accepted++;
                var printed = SchemaParser.Parse(type, schema.Print(SchemaForm.Canonical));
                OracleException.Require(
                    printed.Print(SchemaForm.Normalized) == schema.Print(SchemaForm.Normalized)
                        && printed.Layout == schema.Layout
                        && SchemaParser.Parse(type, schema.Print(SchemaForm.Normalized)).Layout == schema.Layout,
                    $"printing changed the {type} schema"
                );
                schema.FindIncompatibilities(originals[index]);
                originals[index].FindIncompatibilities(schema);
                var data = new ArrayBufferWriter<byte>();
                schema.Encode(Encoding.UTF8.GetBytes(random.OneIn(2) ? Value : ReplaceWord(Value, random)), data);
                schema.Decode(Mutate(data.WrittenSpan, random));
            }
            catch (SchemaException)
            {
                // The input was rejected properly.
            }
        }

        public override string DescribeInput() => $"{_text}\nlast mutated bytes: {Hex(_buffer.Span)}";

        /// <summary>
        /// Overwrites one word with another, which keeps the syntax intact more often than a byte mutation.
        /// </summary>
        private static string ReplaceWord(string text, FuzzRandom random)
        {
            var parts = Word().Split(text);
            parts[random.Next(parts.Length - 1) | 1] = parts[random.Next(parts.Length - 1) | 1];
            return string.Concat(parts);
        }

        private byte[] Mutate(ReadOnlySpan<byte> bytes, FuzzRandom random)
        {
            _buffer.Load(bytes);
            new Mutator(random, _buffer).Mutate(0, [], bytes);
            return _buffer.Span.ToArray();
        }
    }
}

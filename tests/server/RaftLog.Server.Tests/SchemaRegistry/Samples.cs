global using static RaftLog.Server.Tests.SchemaRegistry.Samples;
using System.Buffers;
using System.Text;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>Shorthands for schemas. In the tests' JSON, a single quote stands for a double quote.</summary>
internal static class Samples
{
    internal static CancellationToken Cancel => TestContext.Current.CancellationToken;

    internal static string Quoted(string json) => json.Replace('\'', '"');

    /// <summary>Returns an Avro record whose fields are strings without defaults.</summary>
    internal static string RecordOf(params string[] fields) =>
        Quoted(
            $"{{'type':'record','name':'R','fields':[{string.Join(',', fields.Select(static name => $"{{'name':'{name}','type':'string'}}"))}]}}"
        );

    internal static ParsedSchema Parse(string type, string text, params (string, ParsedSchema)[] references) =>
        SchemaParser.Parse(
            type,
            Quoted(
                type == "PROTOBUF" && text.Split('=', ' ')[0] is not ("syntax" or "edition")
                    ? "syntax='proto3';\n" + text
                    : text
            ),
            references
        );

    internal static byte[] Encode(ParsedSchema schema, string json, string? message = null)
    {
        var output = new ArrayBufferWriter<byte>();
        schema.Encode(Encoding.UTF8.GetBytes(Quoted(json)), output, message);
        return output.WrittenSpan.ToArray();
    }

    internal static string Decode(ParsedSchema schema, byte[] bytes) =>
        Encoding.UTF8.GetString(schema.Decode(bytes).Json);
}

using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Records;

namespace RaftLog.Exchange;

/// <summary>A record as every client has to write and read it.</summary>
/// <param name="Key">Null is not the same as empty.</param>
/// <param name="Value">Null is a tombstone, and is not the same as empty.</param>
/// <param name="Timestamp">In milliseconds since 1970; null where a client can't set one.</param>
/// <param name="Headers">The headers in order; names may repeat.</param>
internal sealed record ExchangedRecord(byte[]? Key, byte[]? Value, long? Timestamp, IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>Serializes to one JSON line with bytes in base64, for script I/O and for comparisons.</summary>
    internal string ToJson() =>
        new JsonObject
        {
            ["key"] = Encode(Key),
            ["value"] = Encode(Value),
            ["timestamp"] = Timestamp,
            ["headers"] = new JsonArray([.. Headers.Select(static h => new JsonArray(h.Key, Encode(h.Value)))]),
        }.ToJsonString();

    internal static ExchangedRecord FromJson(string line)
    {
        using var document = JsonDocument.Parse(line);
        var record = document.RootElement;
        return new ExchangedRecord(
            Decode(record.GetProperty("key")),
            Decode(record.GetProperty("value")),
            record.GetProperty("timestamp").GetInt64(),
            // Header names are never null.
            [
                .. record
                    .GetProperty("headers")
                    .EnumerateArray()
                    .Select(static h => new RecordHeader(h[0].GetString()!, Decode(h[1]))),
            ]
        );
    }

    private static JsonValue? Encode(byte[]? bytes) =>
        bytes is null ? null : JsonValue.Create(Convert.ToBase64String(bytes));

    private static byte[]? Decode(JsonElement text) =>
        text.ValueKind == JsonValueKind.Null ? null : text.GetBytesFromBase64();
}

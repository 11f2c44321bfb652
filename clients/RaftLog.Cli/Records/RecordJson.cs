using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using RaftLog.Cli.Schemas;
using RaftLog.Cli.Topics;
using RaftLog.Records;

namespace RaftLog.Cli.Records;

/// <summary>
/// The JSON form of a record. It round-trips losslessly: <c>produce --format json</c> reads what <c>consume -o
/// jsonl</c> writes. Valid UTF-8 goes in <c>key</c> or <c>value</c> as text; other bytes go in <c>keyBase64</c> or
/// <c>valueBase64</c>.
/// </summary>
internal static class RecordJson
{
    private const string Base64 = "Base64";

    private static readonly string[] KnownFields =
    [
        "key",
        "keyBase64",
        "value",
        "valueBase64",
        "headers",
        "partition",
        "timestamp",
        "topic",
        "offset",
        .. DecodedRecord.Fields,
    ];

    internal static Row WithContent(Row row, byte[]? key, byte[]? value, IEnumerable<RecordHeader> headers)
    {
        Add(row, "key", key);
        Add(row, "value", value);
        row.Add(
            "headers",
            Cell.Table(headers.Select(static header => Add(new Row { { "key", header.Key } }, "value", header.Value)))
        );
        return row;
    }

    /// <summary>
    /// Parses a record. A key or value that is non-string JSON is used verbatim. The topic and offset fields describe
    /// the record's origin and are ignored.
    /// </summary>
    /// <exception cref="FormatException">The line is not a valid record.</exception>
    internal static OutgoingRecord Read(byte[] line)
    {
        // The parser does not validate the strings inside an object that is used verbatim.
        if (!Utf8.IsValid(line))
            throw new FormatException(
                "The line is not valid Unicode in UTF-8. Save the input as UTF-8, or put binary data in valueBase64."
            );
        try
        {
            using var document = JsonDocument.Parse(line, new JsonDocumentOptions { AllowDuplicateProperties = false });
            return Read(document.RootElement);
        }
        catch (JsonException e)
        {
            throw new FormatException(
                e.BytePositionInLine is { } at
                    ? $"Expected one JSON object per line. Invalid JSON at byte {at + 1}."
                    : e.Message,
                e
            );
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException($"A string is not valid Unicode, or a field has the wrong type: {e.Message}", e);
        }
    }

    private static Row Add(Row row, string name, byte[]? bytes)
    {
        if (bytes is null || Utf8.IsValid(bytes))
            row.Add(name, bytes is null ? null : Encoding.UTF8.GetString(bytes));
        else
            row.Add(name + Base64, Convert.ToBase64String(bytes));
        return row;
    }

    private static OutgoingRecord Read(JsonElement record)
    {
        const string FormatHint =
            """A record looks like {"key": "a", "value": "b"}. To send each line as a value, omit --format.""";
        if (record.ValueKind != JsonValueKind.Object)
            throw new FormatException($"The line is not a JSON object. {FormatHint}");
        if (
            record.EnumerateObject().Select(static part => part.Name).Except(KnownFields).FirstOrDefault() is
            { } unknown
        )
            throw new FormatException(
                $"Unknown field '{unknown}'. {(Spelling.Closest(unknown, KnownFields) is { } near ? $"Did you mean '{near}'?" : FormatHint)}"
            );
        if (!record.TryGetProperty("value", out _) && !record.TryGetProperty("value" + Base64, out _))
            throw new FormatException("The value field is missing. For a tombstone, set it to null.");
        return new OutgoingRecord(BytesOf(record, "key"), BytesOf(record, "value"))
        {
            DecodedKey = DecodedOf(record, "key"),
            DecodedValue = DecodedOf(record, "value"),
            Partition =
                Find(record, "partition") is not { } partition ? null
                : partition.ValueKind == JsonValueKind.Number && partition.TryGetInt32(out var number) && number >= 0
                    ? number
                : throw new FormatException("The partition must be a whole number, 0 or more."),
            Timestamp = Find(record, "timestamp") is { } timestamp ? TimeOf(timestamp) : null,
            Headers = Find(record, "headers") is { } headers ? HeadersOf(headers) : null,
        };
    }

    private static JsonElement? Find(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out var found) && found.ValueKind != JsonValueKind.Null ? found : null;

    private static byte[]? DecodedOf(JsonElement record, string name) =>
        record.TryGetProperty(name + "Decoded", out var json) ? JsonMarshal.GetRawUtf8Value(json).ToArray() : null;

    private static byte[]? BytesOf(JsonElement owner, string name) =>
        (Find(owner, name), Find(owner, name + Base64)) switch
        {
            (var plain, null) => BytesOf(plain),
            (null, { ValueKind: JsonValueKind.String } encoded) when encoded.TryGetBytesFromBase64(out var bytes) =>
                bytes,
            (null, _) => throw new FormatException($"{name}{Base64} is not valid Base64."),
            _ => throw new FormatException($"The record has both {name} and {name}{Base64}."),
        };

    private static byte[]? BytesOf(JsonElement? element) =>
        element switch
        {
            null or { ValueKind: JsonValueKind.Null } => null,
            { ValueKind: JsonValueKind.String } text => Encoding.UTF8.GetBytes(text.GetString() ?? ""),
            { } json => JsonMarshal.GetRawUtf8Value(json).ToArray(),
        };

    private static DateTimeOffset TimeOf(JsonElement time) =>
        time.ValueKind switch
        {
            // As seconds these are the years 1973 to 2286. As milliseconds, retention would delete the record at once.
            JsonValueKind.Number
                when time.TryGetInt64(out var seconds) && seconds is >= 100_000_000 and < 10_000_000_000 =>
                throw new FormatException(
                    $"The timestamp {seconds} looks like epoch seconds, but must be milliseconds: {seconds}000. Write a time in 1970 as ISO 8601."
                ),
            JsonValueKind.Number
                when time.TryGetInt64(out var milliseconds)
                    && milliseconds >= 0
                    && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() =>
                DateTimeOffset.FromUnixTimeMilliseconds(milliseconds),
            JsonValueKind.String when PositionSpec.TryParseTime(time.GetString() ?? "", out var parsed) => parsed,
            _ => throw new FormatException(
                "The timestamp must be epoch milliseconds, or ISO 8601 with a time zone, such as 2026-01-31T10:00:00Z."
            ),
        };

    /// <summary>
    /// Accepts an array, which allows duplicate header names, or an object, which is easier to write by hand.
    /// </summary>
    private static RecordHeader[] HeadersOf(JsonElement headers) =>
        headers.ValueKind switch
        {
            JsonValueKind.Object =>
            [
                .. headers
                    .EnumerateObject()
                    .Select(static header => new RecordHeader(header.Name, BytesOf(header.Value))),
            ],
            JsonValueKind.Array
                when headers
                    .EnumerateArray()
                    .All(static h =>
                        h.ValueKind == JsonValueKind.Object && Find(h, "key") is { ValueKind: JsonValueKind.String }
                    ) =>
            [
                .. headers
                    .EnumerateArray()
                    .Select(static header => new RecordHeader(
                        header.GetProperty("key").GetString() ?? "",
                        BytesOf(header, "value")
                    )),
            ],
            _ => throw new FormatException(
                """The headers must look like {"a": "b"} or [{"key": "a", "value": "b"}]."""
            ),
        };
}

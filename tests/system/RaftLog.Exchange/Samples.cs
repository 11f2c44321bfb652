using System.Text;
using RaftLog.Records;

namespace RaftLog.Exchange;

/// <summary>The records that are exchanged.</summary>
internal static class Samples
{
    private const long FirstTimestamp = 1_700_000_000_000;

    /// <summary>Text records, which console tools can also handle.</summary>
    internal static IReadOnlyList<ExchangedRecord> Text { get; } =
        Stamp([
            Record(
                "order-1",
                string.Concat(Enumerable.Repeat("much that compresses, ", 200)),
                Header("source", "shop")
            ),
            Record("schlüssel", "größer als ASCII: 注文 🙂", Header("a", "1"), Header("b", "2")),
            Record(null, "without a key", Header("again", "1"), Header("again", "2")),
            Record("gone", null, Header("why", "cancelled")),
            Record("last", "x", Header("end", "yes")),
        ]);

    /// <summary>
    /// All records, including those that console tools cannot write: binary data, and empty versus null.
    /// </summary>
    internal static IReadOnlyList<ExchangedRecord> All { get; } =
        Stamp([
            .. Text,
            new ExchangedRecord(AllBytes(), AllBytes(), null, [new RecordHeader("bytes", AllBytes())]),
            new ExchangedRecord([], [], null, []),
            new ExchangedRecord([0], "\0\r\n\t"u8.ToArray(), null, [new RecordHeader("empty", [])]),
        ]);

    private static List<ExchangedRecord> Stamp(IEnumerable<ExchangedRecord> records) =>
        [.. records.Select(static (r, i) => r with { Timestamp = FirstTimestamp + (i * 1001) })];

    private static ExchangedRecord Record(string? key, string? value, params RecordHeader[] headers) =>
        new(Bytes(key), Bytes(value), null, headers);

    private static RecordHeader Header(string name, string value) => new(name, Bytes(value));

    private static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static byte[] AllBytes() => [.. Enumerable.Range(0, 256).Select(static b => (byte)b)];
}

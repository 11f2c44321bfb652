using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace RaftLog.Records;

/// <summary>
/// The record header that schedules a record's delivery to share groups. Its value is text: milliseconds since the Unix
/// epoch, or an ISO 8601 time with a UTC offset.
/// </summary>
public static class DeliverAtHeader
{
    /// <summary>The header's key.</summary>
    public const string Key = "raftlog-deliver-at";

    private const int ValueBytesMax = 40;
    private const int FractionDigitsMax = 7;
    private static readonly long TimeMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly string[] Formats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz",
        "yyyy-MM-dd'T'HH:mm'Z'",
        "yyyy-MM-dd'T'HH:mmzzz",
    ];

    /// <summary>Reads the record's last such header. Returns false if its value is malformed.</summary>
    /// <param name="dueMs">The due time in Unix ms; 0 if the header is missing or malformed.</param>
    public static bool TryRead(scoped in RecordView record, out long dueMs)
    {
        long? found = 0;
        foreach (var header in record.Headers)
        {
            if (Ascii.Equals(header.Key, Key))
                found = Parse(header.Value.Span);
        }

        dueMs = found ?? 0;
        return found is not null;
    }

    private static long? Parse(ReadOnlySpan<byte> value)
    {
        if (value.Length > ValueBytesMax)
            return null;
        if (Utf8Parser.TryParse(value, out long ms, out var length) && length == value.Length)
            return ms >= 0 && ms <= TimeMsMax ? ms : null;

        Span<char> text = stackalloc char[value.Length];
        Encoding.Latin1.GetChars(value, text);
        return DateTimeOffset.TryParseExact(
            TruncateFraction(text),
            Formats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? Math.Max(0, time.ToUnixTimeMilliseconds())
            : null;
    }

    /// <summary>Java and Go write nine digits, which .NET's formats do not accept.</summary>
    private static Span<char> TruncateFraction(Span<char> text)
    {
        var point = text.IndexOf('.');
        var fraction = text[(point + 1)..];
        var digits = point < 0 ? 0 : fraction.IndexOfAnyExceptInRange('0', '9');
        if (digits <= FractionDigitsMax)
            return text;
        fraction[digits..].CopyTo(fraction[FractionDigitsMax..]);
        return text[..^(digits - FractionDigitsMax)];
    }
}

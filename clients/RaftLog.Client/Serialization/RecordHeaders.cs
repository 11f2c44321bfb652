using System.Globalization;
using System.Text;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>Creates and finds record headers. Names are case-sensitive, and a name may occur several times.</summary>
public static class RecordHeaders
{
    /// <summary>Creates a header with text in UTF-8; null text gives a null value.</summary>
    public static RecordHeader Text(string name, string? value)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new RecordHeader(name, value is null ? null : Encoding.UTF8.GetBytes(value));
    }

    /// <summary>
    /// Creates the header that keeps a record from share groups until a time. It takes effect only in RaftLog topics
    /// with <c>raftlog.share.scheduling.enable=true</c>. Other consumers see the record at once.
    /// </summary>
    public static RecordHeader DeliverAt(DateTimeOffset time)
    {
        var roundedUpMs = time.ToUnixTimeMilliseconds() + Math.Sign(time.UtcTicks % TimeSpan.TicksPerMillisecond);
        return Text(DeliverAtHeader.Key, Math.Max(0, roundedUpMs).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the header's value as UTF-8 text; null if the value is null.</summary>
    public static string? GetText(this RecordHeader header) =>
        header.Value is null ? null : Encoding.UTF8.GetString(header.Value);

    /// <summary>
    /// Returns the value of the last header with a name as UTF-8 text; null if there is no such header, or its value is
    /// null.
    /// </summary>
    public static string? GetText(this IReadOnlyList<RecordHeader> headers, string name) =>
        headers.GetLast(name)?.GetText();

    /// <summary>Returns the last header with a name; null if there is none.</summary>
    public static RecordHeader? GetLast(this IReadOnlyList<RecordHeader> headers, string name)
    {
        ArgumentNullException.ThrowIfNull(headers);
        ArgumentNullException.ThrowIfNull(name);
        for (var i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key == name)
                return headers[i];
        }

        return null;
    }

    /// <summary>Returns all headers with a name, in order.</summary>
    public static IEnumerable<RecordHeader> GetAll(this IReadOnlyList<RecordHeader> headers, string name)
    {
        ArgumentNullException.ThrowIfNull(headers);
        ArgumentNullException.ThrowIfNull(name);
        return headers.Where(header => header.Key == name);
    }
}

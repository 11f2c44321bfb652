using System.Globalization;

namespace RaftLog.Admin.Text;

/// <summary>Formats numbers and times in human-readable form.</summary>
internal static class DisplayFormat
{
    private static readonly string[] Sizes = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Formats a count with its noun, such as <c>1 record</c> or <c>1,200 records</c>.</summary>
    internal static string Count(long count, string noun, string? plural = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {(count == 1 ? noun : plural ?? noun + "s")}");

    /// <summary>Formats a size, such as <c>512 B</c> or <c>1.5 MiB</c>.</summary>
    internal static string Bytes(long bytes)
    {
        var (size, unit) = ((double)bytes, 0);
        for (; Math.Round(Math.Abs(size), 1) >= 1024 && unit < Sizes.Length - 1; unit++)
            size /= 1024;
        return string.Create(CultureInfo.InvariantCulture, $"{size:0.#} {Sizes[unit]}");
    }

    /// <summary>Formats a duration, such as <c>0.25 ms</c>, <c>1.5 s</c> or <c>7 d</c>.</summary>
    internal static string Duration(TimeSpan time)
    {
        var (number, unit) = time.Duration() switch
        {
            { TotalSeconds: < 1 } => (Math.Round(time.TotalMilliseconds, 2), "ms"),
            { TotalMinutes: < 2 } => (Math.Round(time.TotalSeconds, 1), "s"),
            { TotalHours: < 2 } => (Math.Round(time.TotalMinutes, 1), "min"),
            { TotalDays: < 2 } => (Math.Round(time.TotalHours, 1), "h"),
            _ => (Math.Round(time.TotalDays, 1), "d"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{number} {unit}");
    }

    /// <summary>ISO 8601 in UTC, with milliseconds.</summary>
    internal static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}

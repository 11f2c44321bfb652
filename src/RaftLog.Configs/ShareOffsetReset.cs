using System.Globalization;

namespace RaftLog.Configs;

/// <summary>A value of <c>share.auto.offset.reset</c>. The default value is <c>latest</c>.</summary>
/// <param name="IsEarliest">True to start at the log start offset.</param>
/// <param name="AgeMs">For <c>by_duration</c>: the age of the oldest record to deliver (KIP-1106).</param>
public readonly record struct ShareOffsetReset(bool IsEarliest, long? AgeMs = null)
{
    private const string DurationPrefix = "by_duration:P";

    /// <summary>Returns null if the value is invalid.</summary>
    internal static ShareOffsetReset? Parse(string value)
    {
        if (value is "earliest" or "latest")
            return new(value == "earliest");
        if (!value.StartsWith(DurationPrefix, StringComparison.OrdinalIgnoreCase))
            return null;

        var parts = value[DurationPrefix.Length..].ToUpperInvariant().Split('T', 2);
        var (days, time) = (parts[0], parts.ElementAtOrDefault(1) ?? "");
        var seconds =
            (Take(ref days, 'D') * 86_400)
            + (Take(ref time, 'H') * 3600)
            + (Take(ref time, 'M') * 60)
            + Take(ref time, 'S');
        return parts[^1].Length > 0 && days.Length + time.Length == 0 && seconds is >= 0 and < 1e15
            ? new(false, (long)(seconds * 1000))
            : null;
    }

    /// <summary>Removes a leading number and its unit. Returns 0 if the text does not start with those.</summary>
    private static double Take(ref string text, char unit)
    {
        var at = text.IndexOf(unit);
        if (
            at < 0
            || !double.TryParse(
                text.AsSpan(0, at),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            )
        )
            return 0;
        text = text[(at + 1)..];
        return number;
    }
}

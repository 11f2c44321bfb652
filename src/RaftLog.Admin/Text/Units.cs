using System.Globalization;
using RaftLog.Configs;

namespace RaftLog.Admin.Text;

/// <summary>Sizes and durations as numbers with units: <c>1GiB</c>, <c>64MiB</c>, <c>100ms</c>, <c>7d</c>.</summary>
internal static class Units
{
    private static readonly (string Name, long Factor)[] Sizes =
    [
        ("TiB", 1L << 40),
        ("GiB", 1L << 30),
        ("MiB", 1L << 20),
        ("KiB", 1L << 10),
        ("B", 1),
    ];

    private static readonly (string Name, long Factor)[] Durations =
    [
        ("d", 86_400_000),
        ("h", 3_600_000),
        ("m", 60_000),
        ("s", 1_000),
        ("ms", 1),
    ];

    /// <summary>The units of sizes, for messages.</summary>
    public const string OfSizes = "B, KiB, MiB, GiB, TiB";

    /// <summary>The units of durations, for messages.</summary>
    public const string OfDurations = "ms, s, m, h, d";

    /// <summary>Parses a size in bytes: a plain number, or a number with B, KiB, MiB, GiB or TiB.</summary>
    public static bool TryParseSize(string text, out long bytes) => TryParse(text, Sizes, out bytes);

    /// <summary>Parses a duration in milliseconds: a plain number, or a number with ms, s, m, h or d.</summary>
    public static bool TryParseMilliseconds(string text, out long milliseconds) =>
        TryParse(text, Durations, out milliseconds);

    /// <summary>The shortest exact form: 1073741824 is <c>1GiB</c>, 1500 is <c>1500B</c>.</summary>
    public static string FormatSize(long bytes) => Format(bytes, Sizes);

    /// <summary>The shortest exact form: 600,000 ms is <c>10m</c>.</summary>
    public static string FormatMilliseconds(long milliseconds) => Format(milliseconds, Durations);

    /// <summary>
    /// Converts a size or duration with a unit to the plain number that Kafka expects. Other values are returned
    /// unchanged.
    /// </summary>
    public static string WithoutUnit(string config, string text)
    {
        if (config.EndsWith(".ms", StringComparison.Ordinal) && TryParseMilliseconds(text, out var milliseconds))
        {
            return milliseconds.ToString(CultureInfo.InvariantCulture);
        }

        return config.EndsWith(".bytes", StringComparison.Ordinal) && TryParseSize(text, out var bytes)
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : text;
    }

    /// <summary>Like <see cref="WithoutUnit"/>, but rejects a size or duration that Kafka would reject.</summary>
    /// <exception cref="FormatException">The message describes the accepted values.</exception>
    public static string ToKafkaValue(string config, string text) =>
        config == GroupConfigs.ShareRetryBackoffMs
            ? string.Join(',', ConfigDefinition.Elements(text).Select(each => ToKafkaNumber(config, each)))
            : ToKafkaNumber(config, text);

    private static string ToKafkaNumber(string config, string text)
    {
        var value = WithoutUnit(config, text);
        return long.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out _) ? value
            : config.EndsWith(".ms", StringComparison.Ordinal)
                ? throw new FormatException(
                    $"a whole number of milliseconds, or a duration with a unit ({OfDurations}), such as 7d"
                )
            : config.EndsWith(".bytes", StringComparison.Ordinal)
                ? throw new FormatException(
                    $"a whole number of bytes, or a size with a unit ({OfSizes}), such as 10GiB"
                )
            : value;
    }

    private static bool TryParse(string text, (string Name, long Factor)[] units, out long value)
    {
        value = 0;
        var digits = 0;
        while (digits < text.Length && (char.IsAsciiDigit(text[digits]) || text[digits] == '.'))
            digits++;
        if (
            !decimal.TryParse(
                text.AsSpan(0, digits),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            )
        )
            return false;

        var unit = text[digits..].TrimStart(' ');
        var factor = unit.Length == 0 ? 1 : units.FirstOrDefault(u => u.Name == unit).Factor;
        if (factor == 0 || number > long.MaxValue / (decimal)factor)
            return false;

        // There are no fractions of the smallest unit, so the point in 600.000 is a thousands separator.
        if (
            factor == 1
            && text.IndexOf('.', StringComparison.Ordinal) is >= 1 and <= 3 and var point
            && digits == point + 4
        )
            return false;

        var exact = number * factor;
        if (exact != decimal.Truncate(exact))
            return false;
        value = (long)exact;
        return true;
    }

    private static string Format(long value, (string Name, long Factor)[] units)
    {
        var unit = value == 0 ? units[^1] : units.First(u => value % u.Factor == 0);
        return (value / unit.Factor).ToString(CultureInfo.InvariantCulture) + unit.Name;
    }
}

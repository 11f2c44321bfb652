using System.Globalization;

namespace RaftLog.Admin.Text;

internal static class Phrases
{
    /// <summary>
    /// The maximum number of items listed per kind. The operator can fix those and repeat the request.
    /// </summary>
    internal const int ListedMax = 5;

    /// <summary>Formats broker ids, such as <c>broker 1</c> or <c>brokers 1, 2 and 3</c>.</summary>
    internal static string Brokers(IEnumerable<int> brokers)
    {
        List<string> ids = [.. brokers.Order().Select(static id => id.ToString(CultureInfo.InvariantCulture))];
        return $"{(ids.Count == 1 ? "broker" : "brokers")} {List(ids)}";
    }

    /// <summary>Formats a list, such as <c>a, b and c</c> or <c>a, b, c, d, e and 7 more</c>.</summary>
    internal static string List(IEnumerable<string> items)
    {
        List<string> all = [.. items];
        if (IsShortened(all.Count))
            all = [.. all.Take(ListedMax), $"{all.Count - ListedMax} more"];
        return all.Count <= 1 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }

    internal static bool IsShortened(int count) => count > ListedMax + 1;

    internal static string RecordCount(long count) => DisplayFormat.Count(count, "record");

    internal static string BatchCount(long count) => DisplayFormat.Count(count, "batch", "batches");

    /// <summary>Formats a number, such as <c>0.5</c> or <c>1,200</c>.</summary>
    internal static string Number(double number) =>
        number.ToString(Math.Abs(number) < 10 ? "0.#" : "N0", CultureInfo.InvariantCulture);

    internal static string Percent(double share) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Min(share, 1) * 100:0} %");

    internal static string BytesPerSecond(double rate) => $"{DisplayFormat.Bytes((long)rate)}/s";

    /// <summary>Formats the time needed for an amount at a per-second rate, which must be positive.</summary>
    internal static string EstimatedTime(double amount, double rate) =>
        amount / rate is var seconds && seconds > TimeSpan.FromDays(365).TotalSeconds
            ? "more than a year"
            : $"about {DisplayFormat.Duration(TimeSpan.FromSeconds(Math.Ceiling(seconds)))}";

    /// <summary>
    /// Quotes a client-chosen name as a shell argument. Returns a placeholder if the name looks like an option or could
    /// break out of quotes in fish or PowerShell.
    /// </summary>
    internal static string ShellArgument(string name) =>
        name.StartsWith('-') || name.Any(static c => c is '\'' or '\\' or (>= '\u2018' and <= '\u201B'))
            ? "NAME"
            : UserText.ShellWord(name, "NAME");

    internal static string Capitalize(string text) => char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Ends the text with exactly one period.</summary>
    internal static string WithPeriod(string text) => text.TrimEnd('.', ' ') + ".";

    /// <summary>Converts to milliseconds, rounded to three decimals.</summary>
    internal static double? Ms(TimeSpan? time) => time is { } known ? Math.Round(known.TotalMilliseconds, 3) : null;
}

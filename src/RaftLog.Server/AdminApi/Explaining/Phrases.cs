using System.Globalization;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>Parts of the sentences of an explanation.</summary>
internal static class Phrases
{
    /// <summary>How many things of a kind are named. Who has mended those asks again.</summary>
    internal const int NamedMax = 5;

    /// <summary><c>broker 1</c>, <c>brokers 1, 2 and 3</c></summary>
    internal static string Brokers(IEnumerable<int> brokers)
    {
        List<string> ids = [.. brokers.Order().Select(static id => id.ToString(CultureInfo.InvariantCulture))];
        return $"{(ids.Count == 1 ? "broker" : "brokers")} {List(ids)}";
    }

    /// <summary><c>a, b and c</c>; <c>a, b, c, d, e and 7 more</c></summary>
    internal static string List(IEnumerable<string> items)
    {
        List<string> all = [.. items];
        if (all.Count > NamedMax + 1) all = [.. all.Take(NamedMax), $"{all.Count - NamedMax} more"];
        return all.Count <= 1 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }

    internal static string RecordCount(long count) => Wording.Count(count, "record");

    internal static string BatchCount(long count) => Wording.Count(count, "batch", "batches");

    /// <summary><c>0.5</c>, <c>1,200</c></summary>
    internal static string Number(double number) => number.ToString(Math.Abs(number) < 10 ? "0.#" : "N0", CultureInfo.InvariantCulture);

    internal static string Percent(double share) => string.Create(CultureInfo.InvariantCulture, $"{Math.Min(share, 1) * 100:0} %");

    internal static string BytesPerSecond(double rate) => $"{Wording.Bytes((long)rate)}/s";

    /// <summary>How long an amount takes at a rate per second, which is above zero.</summary>
    internal static string Takes(double amount, double rate) => amount / rate is var seconds && seconds > TimeSpan.FromDays(365).TotalSeconds
        ? "more than a year"
        : $"about {Wording.Duration(TimeSpan.FromSeconds(Math.Ceiling(seconds)))}";

    /// <summary>A client's name as one word of a command. It is a placeholder if it looks like an option, or could end the quotes in fish or PowerShell.</summary>
    internal static string Word(string name) =>
        name.StartsWith('-') || name.Any(static c => c is '\'' or '\\' or (>= '\u2018' and <= '\u201B')) ? "NAME" : UserText.ShellWord(name, "NAME");

    /// <summary>The same text as the beginning of a sentence.</summary>
    internal static string Capital(string text) => char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Somebody else's words as the end of a sentence.</summary>
    internal static string Ended(string text) => text.TrimEnd('.', ' ') + ".";

    /// <summary>For figures.</summary>
    internal static double? Ms(TimeSpan? time) => time is { } known ? Math.Round(known.TotalMilliseconds, 3) : null;
}

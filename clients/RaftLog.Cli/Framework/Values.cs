using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.Json;

namespace RaftLog.Cli;

/// <summary>
/// Creates options and arguments that are validated during parsing, before any connection is opened. Units are the same
/// as in broker.yaml.
/// </summary>
internal static class Values
{
    /// <summary>The longest delay that timers support.</summary>
    private const long MillisecondsMax = int.MaxValue;

    /// <summary>
    /// Creates an option with a custom parser. If the option is absent, its value is the type's default.
    /// </summary>
    /// <param name="name">The option name, including dashes.</param>
    /// <param name="valueName">The value's placeholder in the help.</param>
    /// <param name="description">One sentence of help text.</param>
    /// <param name="parse">
    /// Parses the value, or throws a <see cref="FormatException"/> whose message completes "must be".
    /// </param>
    /// <param name="aliases">Short names.</param>
    internal static Option<T> Of<T>(
        string name,
        string valueName,
        string description,
        Func<string, T> parse,
        params string[] aliases
    ) =>
        new(name, aliases)
        {
            Description = description,
            HelpName = valueName,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result => Read(name, result, result.Tokens[0], parse),
        };

    /// <summary>Creates a repeatable option. If the option is absent, its value is empty.</summary>
    /// <inheritdoc cref="Of"/>
    internal static Option<T[]> Repeatable<T>(
        string name,
        string valueName,
        string description,
        Func<string, T> parse,
        params string[] aliases
    ) =>
        new(name, aliases)
        {
            Description = description,
            HelpName = valueName,
            CustomParser = result => ReadAll(name, result, parse),
            DefaultValueFactory = static _ => [],
        };

    internal static Argument<string> NameArgument(string name, string description) =>
        SingleArgument(name, description, NotEmpty);

    internal static Argument<T> SingleArgument<T>(string name, string description, Func<string, T> parse) =>
        new(name)
        {
            Description = description,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result => Read(name.ToUpperInvariant(), result, result.Tokens[0], parse),
        };

    internal static Argument<string[]> NamesArgument(string name, string description, bool isOptional = false) =>
        ListArgument(name, description, NotEmpty, isOptional);

    internal static Argument<T[]> ListArgument<T>(
        string name,
        string description,
        Func<string, T> parse,
        bool isOptional = false
    ) =>
        new(name)
        {
            Description = description,
            Arity = isOptional ? ArgumentArity.ZeroOrMore : ArgumentArity.OneOrMore,
            CustomParser = result => ReadAll(name.ToUpperInvariant(), result, parse),
        };

    internal static Option<string?> Text(string name, string valueName, string description, params string[] aliases) =>
        Of<string?>(name, valueName, description, NotEmpty, aliases);

    internal static Option<int?> Number(
        string name,
        string description,
        int min,
        int max = int.MaxValue,
        params string[] aliases
    ) => Of<int?>(name, "N", description, text => (int)ParseNumber(text, min, max), aliases);

    internal static Option<TimeSpan?> Duration(string name, string description, params string[] aliases) =>
        Of<TimeSpan?>(name, "DURATION", description, static text => ParseDuration(text), aliases);

    internal static Option<long?> Size(string name, string description, params string[] aliases) =>
        Of<long?>(name, "SIZE", description, static text => ParseSize(text), aliases);

    /// <summary>
    /// Creates an enum option with kebab-case values such as <c>read-committed</c>. The default is the member with
    /// value 0.
    /// </summary>
    internal static Option<T> Choice<T>(string name, string description, params string[] aliases)
        where T : struct, Enum => Of(name, string.Join('|', WordsOf<T>().Keys), description, ParseChoice<T>, aliases);

    /// <summary>Parses an enum member in kebab case. Kafka's spelling with underscores is accepted too.</summary>
    internal static T ParseChoice<T>(string text)
        where T : struct, Enum =>
        WordsOf<T>().TryGetValue(text.Replace('_', '-'), out var value)
            ? value
            : throw new FormatException($"one of {string.Join(", ", WordsOf<T>().Keys)}");

    internal static long ParseNumber(string text, long min, long max = long.MaxValue) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        && number >= min
        && number <= max
            ? number
            : throw new FormatException(
                max >= int.MaxValue && number <= max
                    ? $"a whole number, {min} or more"
                    : $"a whole number from {min} to {max}"
            );

    /// <summary>Requires a unit, because a bare number could mean seconds or milliseconds.</summary>
    internal static TimeSpan ParseDuration(string text) =>
        text is [.., not (>= '0' and <= '9')]
        && Units.TryParseMilliseconds(text, out var milliseconds)
        && milliseconds is > 0 and <= MillisecondsMax
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new FormatException($"a duration from 1ms to 24d with a unit ({Units.OfDurations}), such as 30s");

    internal static long ParseSize(string text) =>
        Units.TryParseSize(text, out var bytes)
            ? bytes
            : throw new FormatException($"a number of bytes, optionally with a unit ({Units.OfSizes}), such as 64MiB");

    /// <summary>Parses <c>name=value</c>. The value may be empty or contain more equals signs.</summary>
    internal static KeyValuePair<string, string> ParsePair(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, var value]
            ? new(name, value)
            : throw new FormatException("NAME=VALUE");

    /// <summary>Parses <c>orders-0</c>, as Kafka writes a partition, or <c>orders/0</c>.</summary>
    internal static TopicPartition ParsePartition(string text) =>
        (text.Contains('/') ? text.IndexOf('/') : text.LastIndexOf('-')) is > 0 and var separator
        && int.TryParse(text.AsSpan(separator + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            ? new TopicPartition(text[..separator], partition)
            : throw new FormatException("a topic and a partition number, such as orders-0");

    internal static string NotEmpty(string text) =>
        text.Length > 0 ? text : throw new FormatException("at least one character");

    private static Dictionary<string, T> WordsOf<T>()
        where T : struct, Enum =>
        Enum.GetValues<T>()
            .ToDictionary(
                static value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()),
                StringComparer.OrdinalIgnoreCase
            );

    private static T[] ReadAll<T>(string name, ArgumentResult result, Func<string, T> parse) =>
        [.. result.Tokens.Select(token => Read(name, result, token, parse))];

    private static T Read<T>(string name, ArgumentResult result, Token token, Func<string, T> parse)
    {
        try
        {
            return parse(token.Value);
        }
        catch (FormatException e)
        {
            result.AddError($"{name} is '{token.Value}', but must be {e.Message}.");
            return default!; // This value is never used: no command runs after a parse error.
        }
    }
}

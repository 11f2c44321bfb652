using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.Json;
using RaftLog.Server.Configuration;

namespace RaftLog.Cli;

/// <summary>Options whose values are checked while the command line is read, so before anything connects. Units are those of broker.yaml.</summary>
internal static class Values
{
    /// <summary>Timers take no more.</summary>
    private const long MillisecondsMax = int.MaxValue;

    /// <summary>An option with a value of its own kind; the type's default when it is not given.</summary>
    /// <param name="name">With its dashes.</param>
    /// <param name="valueName">What the help calls the value.</param>
    /// <param name="description">A sentence.</param>
    /// <param name="parse">Throws a <see cref="FormatException"/> whose message goes on after "it must be".</param>
    /// <param name="aliases">Short names.</param>
    internal static Option<T> Of<T>(string name, string valueName, string description, Func<string, T> parse, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = valueName, Arity = ArgumentArity.ExactlyOne, CustomParser = result => Read(name, result, result.Tokens[0], parse) };

    /// <summary>An option that may be given several times; empty when it is not.</summary>
    /// <inheritdoc cref="Of"/>
    internal static Option<T[]> Many<T>(string name, string valueName, string description, Func<string, T> parse, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = valueName, CustomParser = result => ReadAll(name, result, parse), DefaultValueFactory = static _ => [] };

    /// <summary>An argument with one name, which is not empty.</summary>
    internal static Argument<string> Name(string name, string description) => One(name, description, NotEmpty);

    /// <summary>An argument with one value.</summary>
    internal static Argument<T> One<T>(string name, string description, Func<string, T> parse) =>
        new(name) { Description = description, Arity = ArgumentArity.ExactlyOne, CustomParser = result => Read(name.ToUpperInvariant(), result, result.Tokens[0], parse) };

    /// <summary>An argument with one name or more.</summary>
    internal static Argument<string[]> Names(string name, string description, bool isOptional = false) => List(name, description, NotEmpty, isOptional);

    /// <summary>An argument with one value or more.</summary>
    internal static Argument<T[]> List<T>(string name, string description, Func<string, T> parse, bool isOptional = false) => new(name)
    {
        Description = description,
        Arity = isOptional ? ArgumentArity.ZeroOrMore : ArgumentArity.OneOrMore,
        CustomParser = result => ReadAll(name.ToUpperInvariant(), result, parse),
    };

    internal static Option<string?> Text(string name, string valueName, string description, params string[] aliases) =>
        Of<string?>(name, valueName, description, NotEmpty, aliases);

    internal static Option<int?> Number(string name, string description, int min, int max = int.MaxValue, params string[] aliases) =>
        Of<int?>(name, "N", description, text => (int)ParseNumber(text, min, max), aliases);

    internal static Option<TimeSpan?> Duration(string name, string description, params string[] aliases) =>
        Of<TimeSpan?>(name, "DURATION", description, static text => ParseDuration(text), aliases);

    internal static Option<long?> Size(string name, string description, params string[] aliases) =>
        Of<long?>(name, "SIZE", description, static text => ParseSize(text), aliases);

    /// <summary>One of an enum's members, written as <c>read-committed</c>; that with the value 0 when it is not given.</summary>
    internal static Option<T> Choice<T>(string name, string description, params string[] aliases)
        where T : struct, Enum
    {
        var words = Enum.GetValues<T>().ToDictionary(static value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()), StringComparer.OrdinalIgnoreCase);
        return Of(name, string.Join('|', words.Keys), description, Parse, aliases);

        T Parse(string text) => words.TryGetValue(text, out var value) ? value : throw new FormatException($"one of {string.Join(", ", words.Keys)}");
    }

    internal static long ParseNumber(string text, long min, long max = long.MaxValue) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw new FormatException(max >= int.MaxValue && number <= max ? $"a whole number, {min} or more" : $"a whole number from {min} to {max}");

    /// <summary>A bare number would be seconds to some and milliseconds to others.</summary>
    internal static TimeSpan ParseDuration(string text) =>
        text is [.., not (>= '0' and <= '9')] && Units.TryParseMilliseconds(text, out var milliseconds) && milliseconds is > 0 and <= MillisecondsMax
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new FormatException($"a time from 1ms to 24d with its unit ({Units.OfDurations}), such as 30s");

    internal static long ParseSize(string text) =>
        Units.TryParseSize(text, out var bytes) ? bytes : throw new FormatException($"a number of bytes, or one with a unit ({Units.OfSizes}), such as 64MiB");

    /// <summary><c>name=value</c>; the value may be empty, and have further equals signs.</summary>
    internal static KeyValuePair<string, string> ParsePair(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, var value] ? new(name, value) : throw new FormatException("NAME=VALUE");

    internal static string NotEmpty(string text) => text.Length > 0 ? text : throw new FormatException("at least one character");

    private static T[] ReadAll<T>(string name, ArgumentResult result, Func<string, T> parse) => [.. result.Tokens.Select(token => Read(name, result, token, parse))];

    private static T Read<T>(string name, ArgumentResult result, Token token, Func<string, T> parse)
    {
        try
        {
            return parse(token.Value);
        }
        catch (FormatException e)
        {
            result.AddError($"{name} is '{token.Value}', and must be {e.Message}.");
            return default!; // no verb runs after an error
        }
    }
}

using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace RaftLog.Server.Security;

/// <summary>
/// A pattern and a replacement in Java's syntax, run by .NET's engine. Syntax that would mean something else in .NET is
/// translated or rejected.
/// </summary>
internal sealed partial class JavaSubstitution
{
    /// <summary>
    /// Limits the matching time, because a pattern may backtrack exponentially on an unexpected name.
    /// </summary>
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The name of each capturing group, or null. Java numbers named groups by position, whereas .NET numbers them
    /// after all unnamed groups.
    /// </summary>
    private readonly List<string?> _groups = [];
    private readonly Regex _whole;
    private readonly Regex _anywhere;
    private readonly string _replacement;

    /// <exception cref="FormatException">The pattern or the replacement is invalid or unsupported.</exception>
    internal JavaSubstitution(string pattern, string replacement)
    {
        var translated = TranslatePattern(pattern);
        try
        {
            _anywhere = new Regex(translated, RegexOptions.CultureInvariant, MatchTimeout);
            _whole = new Regex($@"\A(?:{translated})\z", RegexOptions.CultureInvariant, MatchTimeout);
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"'{pattern}' is not a valid regular expression: {e.Message}", e);
        }

        _replacement = ReplacementToken().Replace(replacement, token => TranslateReplacement(token, replacement));
    }

    /// <summary>
    /// As in Kafka, the pattern must match the whole text, and then every match in the text is replaced. Null if it
    /// does not match.
    /// </summary>
    /// <exception cref="RegexMatchTimeoutException">The pattern took too long.</exception>
    internal string? Apply(string text) => Matches(text) ? Replace(text, all: true) : null;

    /// <summary>True if the pattern matches the whole text.</summary>
    internal bool Matches(string text) => _whole.IsMatch(text);

    /// <summary>Replaces the first match, or all of them.</summary>
    internal string Replace(string text, bool all) => _anywhere.Replace(text, _replacement, all ? -1 : 1);

    /// <summary>
    /// Translates a predefined Java character class, which matches only ASCII. Each result ends with a range, so that a
    /// following '-' stays a literal.
    /// </summary>
    private static string? AsciiClass(char letter) =>
        char.ToLowerInvariant(letter) switch
        {
            'd' => "0-9",
            'w' => "_0-9A-Za-z",
            's' => @"\x20\t-\r",
            _ => null,
        };

    private static FormatException Unsupported(string syntax, string pattern) =>
        new(
            $"'{syntax}' in '{pattern}' is not supported, because Java and .NET read it differently; write the pattern without it"
        );

    private static string TranslateEscape(string escape, bool isInClass, string pattern)
    {
        var isNegated = char.IsUpper(escape[1]);
        if (AsciiClass(escape[1]) is not { } members)
            return escape[1] is 'k' or 'v' ? throw Unsupported(escape, pattern) : escape;
        if (!isInClass)
            return $"[{(isNegated ? "^" : "")}{members}]";
        return isNegated ? throw Unsupported(escape, pattern) : members;
    }

    /// <summary>
    /// Matches one token of a pattern: an escape, the start of a character class or a group, an intersection, or any
    /// other character.
    /// </summary>
    [GeneratedRegex(
        @"\\.|\[\^?\]?|\(\?<(?<name>[A-Za-z][A-Za-z0-9]*)>|\(\?(?:<?[=!]|[:>]|[-ims]+[:)])?|&&|.",
        RegexOptions.Singleline
    )]
    private static partial Regex PatternToken();

    [GeneratedRegex(@"\\(?<escaped>.)?|\$(?:(?<digits>[0-9]+)|\{(?<name>[^}]*)\})?", RegexOptions.Singleline)]
    private static partial Regex ReplacementToken();

    private string TranslatePattern(string pattern)
    {
        var translated = new StringBuilder();
        var isInClass = false;
        for (var position = 0; position < pattern.Length; )
        {
            var match = PatternToken().Match(pattern, position);
            var token = isInClass && match.Value[0] == '(' ? "(" : match.Value;
            position += token.Length;
            if (isInClass ? token is "&&" or ['[', ..] : token == "(?")
                throw Unsupported(token, pattern);
            var isGroup = !isInClass && (token == "(" || match.Groups["name"].Success);
            if (isGroup)
                _groups.Add(match.Groups["name"] is { Success: true } name ? name.Value : null);
            translated.Append(
                isGroup ? "("
                : token is ['\\', _] ? TranslateEscape(token, isInClass, pattern)
                : token
            );
            isInClass = isInClass ? token != "]" : token[0] == '[';
        }

        return translated.ToString();
    }

    private string TranslateReplacement(Match token, string replacement)
    {
        if (token.Groups["escaped"] is { Success: true } escaped)
            return escaped.Value == "$" ? "$$" : escaped.Value;
        if (token.Groups["name"] is { Success: true } name && _groups.IndexOf(name.Value) is var index and >= 0)
            return $"${{{index + 1}}}";

        // Java uses the longest digit prefix that is a valid group number: with one group, $10 is group 1 followed by a
        // zero.
        var digits = token.Groups["digits"].Value;
        for (var length = digits.Length; length > 0; length--)
        {
            if (
                int.TryParse(digits.AsSpan(0, length), CultureInfo.InvariantCulture, out var number)
                && number <= _groups.Count
            )
                return $"${{{number}}}{digits[length..]}";
        }

        throw new FormatException(
            $"'{token.Value}' in '{replacement}' names no group of the pattern; put a backslash before a literal $ or backslash"
        );
    }
}

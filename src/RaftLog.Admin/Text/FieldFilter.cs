using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace RaftLog.Admin.Text;

/// <summary>
/// A condition on a field of a JSON value, such as <c>customer.country=DE</c>. An array matches if one of its elements
/// does, unless the path names an index. A value that is no JSON, or lacks the field, never matches.
/// </summary>
internal sealed partial class FieldFilter
{
    internal const string Syntax =
        "a single comparison: a field's path, one of = != < <= > >=, and a plain or double-quoted value, such as customer.country=DE";

    /// <summary>An operator precedes those that it starts with.</summary>
    private static readonly (string Text, Func<int, bool> Accepts)[] Operators =
    [
        ("!=", static order => order != 0),
        ("<=", static order => order <= 0),
        (">=", static order => order >= 0),
        ("==", static order => order == 0),
        ("=", static order => order == 0),
        ("<", static order => order < 0),
        (">", static order => order > 0),
    ];

    private readonly string _path;
    private readonly string _value;
    private readonly (string Text, Func<int, bool> Accepts) _operator;

    /// <summary>True for a condition such as <c>amount&gt;100</c>, which also compares numbers in strings.</summary>
    private readonly bool _isNumberRange;

    private FieldFilter(string path, (string Text, Func<int, bool>) comparison, string value)
    {
        (_path, _operator, _value) = (path, comparison, value is ['"', .. var quoted, '"'] ? quoted : value);
        _isNumberRange = comparison.Text[0] is '<' or '>' && CompareNumbers(value, "0") is not null;
    }

    /// <exception cref="FormatException">The message is <see cref="Syntax"/>.</exception>
    internal static FieldFilter Parse(string text)
    {
        var at = text.AsSpan().IndexOfAny("=!<>");
        var comparison = Array.Find(Operators, each =>
            at > 0 && text.AsSpan(at).StartsWith(each.Text, StringComparison.Ordinal)
        );
        return comparison.Text is null || string.IsNullOrWhiteSpace(text[..at]) || ForeignSyntax().IsMatch(text)
            ? throw new FormatException(Syntax)
            : new(text[..at].Trim(), comparison, text[(at + comparison.Text.Length)..].Trim());
    }

    /// <param name="isProtobuf">True if the JSON has <c>itemName</c> for a field <c>item_name</c>.</param>
    internal bool Matches(ReadOnlySpan<byte> value, bool isProtobuf = false)
    {
        var json = value.StartsWith(Encoding.UTF8.Preamble) ? value[Encoding.UTF8.Preamble.Length..] : value;
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
            return false;
        try
        {
            return Matches(JsonElement.Parse(json), _path, isProtobuf);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The JSON is malformed, or a string has a lone surrogate.
            return false;
        }
    }

    /// <summary>Matches SQL, JSONPath and jq, which would silently become a part of the path or value.</summary>
    [GeneratedRegex(
        """
            ^\s*\$?\.
            | ^[^=!<>]* \[ (\d*|\*) \]
            | ^(?>[^=!<>]+) (<> | =[<>]\s*-?\d)
            | ^(?>[^=!<>]+ [=!<>]+ \s*) ('.*'\s*$ | ("[^"]*")? [^"]* (\s(and|or)\s | && | \|\|) \s* [\w.]+ \s* [=!<>])
            """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex ForeignSyntax();

    /// <summary>
    /// Returns the rest of a path after a name, which may contain dots; null if the path has another.
    /// </summary>
    private static string? After(string path, string name) =>
        path == name ? ""
        : path.StartsWith(name + ".", StringComparison.Ordinal) ? path[(name.Length + 1)..]
        : null;

    /// <summary>Like <see cref="After"/>, for a path that starts with a field's name in a <c>.proto</c> file.</summary>
    private static string? AfterProtoName(string path, string jsonName) =>
        path.Split('.', 2) is [var name, .. var rest]
        && name.Contains('_')
        && name.Replace("_", "").Equals(jsonName, StringComparison.OrdinalIgnoreCase)
            ? rest.FirstOrDefault("")
            : null;

    /// <summary>Returns null unless both texts are numbers.</summary>
    private static int? CompareNumbers(string? left, string right) =>
        CompareAs<decimal>(left, right) ?? CompareAs<double>(left, right);

    private static int? CompareAs<T>(string? left, string right)
        where T : struct, INumber<T> =>
        T.TryParse(left, NumberStyles.Float, CultureInfo.InvariantCulture, out var a)
        && T.TryParse(right, NumberStyles.Float, CultureInfo.InvariantCulture, out var b)
        && !T.IsNaN(a)
        && !T.IsNaN(b)
            ? a.CompareTo(b)
            : null;

    private bool Matches(JsonElement element, string path, bool isProtobuf) =>
        element.ValueKind switch
        {
            JsonValueKind.Object when path.Length > 0 => element
                .EnumerateObject()
                .Any(field =>
                    (After(path, field.Name) ?? (isProtobuf ? AfterProtoName(path, field.Name) : null)) is { } rest
                    && Matches(field.Value, rest, isProtobuf)
                ),
            JsonValueKind.Array => element
                .EnumerateArray()
                .Index()
                .Any(each => Matches(each.Item, After(path, $"{each.Index}") ?? path, isProtobuf)),
            _ => path.Length == 0
                && (Compare(element) is { } order ? _operator.Accepts(order) : _operator.Text == "!="),
        };

    /// <summary>Returns null for an object, or if a number is compared with anything else.</summary>
    private int? Compare(JsonElement field)
    {
        if (field.ValueKind == JsonValueKind.Object)
            return null;
        var text = field.ValueKind == JsonValueKind.String ? field.GetString() : field.GetRawText();
        return field.ValueKind == JsonValueKind.Number || _isNumberRange
            ? CompareNumbers(text, _value)
            : string.CompareOrdinal(text, _value);
    }
}

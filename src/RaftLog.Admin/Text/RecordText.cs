using System.Globalization;
using System.Text;

namespace RaftLog.Admin.Text;

/// <summary>
/// The text of a key or value as users see it. JSON has its optional escapes resolved, because serializers write
/// <c>M\u00FCller</c> for <c>Müller</c>. The console, its search and <c>consume --grep</c> all use this form.
/// </summary>
internal static class RecordText
{
    private const int EscapeLength = 6;

    /// <summary>
    /// Returns the same JSON with readable strings, even if it is truncated. Other text stays as it is.
    /// </summary>
    internal static string Of(string stored) => IsJson(stored) ? Unescape(stored) : stored;

    /// <summary>
    /// Returns JSON on one line, with the space after each colon and comma that an indented view has.
    /// </summary>
    internal static string Spaced(string text)
    {
        if (!IsJson(text))
            return text;
        var (spaced, isInString) = (new StringBuilder(text.Length), false);
        for (var i = 0; i < text.Length; i++)
        {
            if (isInString || !char.IsWhiteSpace(text[i]))
                spaced.Append(text[i]);
            if (text[i] == '"')
                isInString = !isInString;
            else if (isInString && text[i] == '\\' && i + 1 < text.Length)
                spaced.Append(text[++i]);
            else if (!isInString && text[i] is ':' or ',')
                spaced.Append(' ');
        }

        return spaced.ToString();
    }

    /// <summary>True for text that starts like a JSON object, array or string.</summary>
    internal static bool IsJson(ReadOnlySpan<char> text) => text.TrimStart(" \t\r\n\uFEFF") is ['{' or '[' or '"', ..];

    /// <summary>Keeps the escapes that JSON requires, and those of invisible characters and lone surrogates.</summary>
    internal static string Unescape(string json)
    {
        if (!json.Contains('\\'))
            return json;
        var text = new StringBuilder(json.Length);
        for (var rest = json.AsSpan(); !rest.IsEmpty; )
        {
            var length = 1;
            if (TryReadEscape(rest, out var rune))
            {
                text.Append(rune.Value is '"' or '\\' ? "\\" : "").Append($"{rune}");
                length = EscapeLength * rune.Utf16SequenceLength;
            }
            else if (rest is ['\\', _, ..])
            {
                text.Append(rest[1] == '/' ? "/" : rest[..2]);
                length = 2;
            }
            else
                text.Append(rest[0]);
            rest = rest[length..];
        }

        return text.ToString();
    }

    private static bool TryReadEscape(ReadOnlySpan<char> text, out Rune rune)
    {
        rune = default;
        return UnitAt(text) is { } first
            && (
                Rune.TryCreate(first, out rune)
                || (UnitAt(text[EscapeLength..]) is { } low && Rune.TryCreate(first, low, out rune))
            )
            && Rune.GetUnicodeCategory(rune)
                is not (
                    UnicodeCategory.Control
                    or UnicodeCategory.Format
                    or UnicodeCategory.LineSeparator
                    or UnicodeCategory.ParagraphSeparator
                );
    }

    private static char? UnitAt(ReadOnlySpan<char> text) =>
        text is ['\\', 'u', _, _, _, _, ..]
        && ushort.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, null, out var unit)
            ? (char)unit
            : null;
}

using System.Buffers;
using System.Globalization;
using System.Text;

namespace RaftLog.Admin.Text;

/// <summary>Escapes text that clients choose, for logs, metrics, the CLI's output and suggested commands.</summary>
internal static class UserText
{
    private static readonly SearchValues<char> ShellSafe = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:,/=-"
    );

    /// <summary>
    /// True for control characters, line separators, and characters that change the direction of writing.
    /// </summary>
    internal static bool IsUnsafe(int codePoint) =>
        codePoint
            is < 0x20
                or (>= 0x7F and <= 0x9F)
                or 0x061C
                or 0x200E
                or 0x200F
                or (>= 0x2028 and <= 0x202E)
                or (>= 0x2066 and <= 0x2069);

    /// <summary>The text on one line, with escapes for unsafe characters other than tabs.</summary>
    internal static string Escape(string text) => Escape(text, static c => c != '\t');

    /// <summary>
    /// Escapes a JSON or YAML document whose ASCII control characters are already escaped. The remaining unsafe
    /// characters occur only in quoted strings, so escaping them does not change any value.
    /// </summary>
    internal static string EscapeDocument(string document) => Escape(document, static c => c >= 0x7F);

    /// <summary>
    /// Quotes text as one POSIX shell word. Text with unsafe characters is replaced by <paramref name="placeholder"/>,
    /// because they affect the line editor even inside quotes.
    /// </summary>
    internal static string ShellWord(string text, string placeholder)
    {
        if (text.Length > 0 && !text.AsSpan().ContainsAnyExcept(ShellSafe))
            return text;
        return text.Any(static c => IsUnsafe(c))
            ? placeholder
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static string Escape(string text, Func<char, bool> isEscaped)
    {
        StringBuilder? escaped = null;
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (!IsUnsafe(c) || !isEscaped(c))
            {
                escaped?.Append(c);
                continue;
            }

            escaped ??= new StringBuilder().Append(text, 0, i);
            escaped.Append(
                c switch
                {
                    '\n' => @"\n",
                    '\r' => @"\r",
                    _ => string.Create(CultureInfo.InvariantCulture, $@"\u{(int)c:x4}"),
                }
            );
        }

        return escaped?.ToString() ?? text;
    }
}

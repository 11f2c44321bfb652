using System.Buffers;
using System.Globalization;
using System.Text;

namespace RaftLog.Cli;

/// <summary>
/// Prevents terminal injection by escaping control characters and bidirectional overrides in untrusted text.
/// </summary>
internal static class SafeText
{
    /// <summary>Escapes the text, including line breaks.</summary>
    internal static string Escape(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? Escape(Encoding.UTF8.GetBytes(text), keepsLayout: false)
            : text;

    /// <param name="bytes">UTF-8 text. Invalid bytes become hex escapes such as <c>\xFF</c>.</param>
    /// <param name="keepsLayout">True to leave line feeds and tabs as they are.</param>
    internal static string Escape(ReadOnlySpan<byte> bytes, bool keepsLayout)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out var rune, out var length) != OperationStatus.Done)
            {
                foreach (var invalidByte in bytes[..length])
                    text.Append(CultureInfo.InvariantCulture, $"\\x{invalidByte:X2}");
            }
            else if (!UserText.IsUnsafe(rune.Value) || (keepsLayout && rune.Value is '\n' or '\t'))
            {
                text.Append(CultureInfo.InvariantCulture, $"{rune}");
            }
            else
            {
                text.Append(
                    rune.Value switch
                    {
                        '\n' => "\\n",
                        '\r' => "\\r",
                        '\t' => "\\t",
                        < 0x80 => $"\\x{rune.Value:X2}",
                        _ => $"\\u{rune.Value:X4}",
                    }
                );
            }

            bytes = bytes[length..];
        }

        return text.ToString();
    }

    /// <summary>
    /// Returns the width of escaped text in terminal columns. Combining marks take none; East Asian characters and
    /// emoji take two.
    /// </summary>
    internal static int WidthOf(string text)
    {
        var width = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            if (
                Rune.GetUnicodeCategory(rune)
                is UnicodeCategory.NonSpacingMark
                    or UnicodeCategory.EnclosingMark
                    or UnicodeCategory.Format
            )
                continue;
            width += rune.Value
                is (>= 0x1100 and <= 0x115F)
                    or (>= 0x2E80 and <= 0xA4CF)
                    or (>= 0xAC00 and <= 0xD7A3)
                    or (>= 0xF900 and <= 0xFAFF)
                    or (>= 0xFF00 and <= 0xFF60)
                    or (>= 0x1F300 and <= 0x1FAFF)
                    or (>= 0x20000 and <= 0x3FFFD)
                ? 2
                : 1;
        }

        return width;
    }
}

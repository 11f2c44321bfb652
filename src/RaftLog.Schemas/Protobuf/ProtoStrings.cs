using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace RaftLog.Schemas.Protobuf;

/// <summary>The escapes of Protobuf's string literals, which denote bytes.</summary>
internal static class ProtoStrings
{
    private const string Letters = "nrt\"\\'abfv?";
    private const string Meanings = "\n\r\t\"\\'\a\b\f\v?";

    /// <summary>The number of <see cref="Letters"/> that are used for output.</summary>
    private const int WrittenLetters = 5;

    internal static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    internal static string Quote(byte[] bytes) => $"\"{Escape(bytes, keepsUnicode: Utf8.IsValid(bytes))}\"";

    internal static string Escape(byte[] bytes, bool keepsUnicode)
    {
        var text = new StringBuilder();
        foreach (var c in (keepsUnicode ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes))
        {
            if (Meanings.IndexOf(c, 0, WrittenLetters) is >= 0 and var index)
                text.Append('\\').Append(Letters[index]);
            else if (c is < ' ' or '\x7f' || (c > '\x7f' && !keepsUnicode))
                text.Append('\\').Append(Convert.ToString(c, 8).PadLeft(3, '0'));
            else
                text.Append(c);
        }

        return text.ToString();
    }

    /// <summary>Returns the bytes of a literal without its quotes, or null if an escape is invalid.</summary>
    internal static byte[]? Unescape(ReadOnlySpan<char> text)
    {
        List<byte> bytes = [];
        while (text.IndexOf('\\') is >= 0 and var at)
        {
            bytes.AddRange(Encoding.UTF8.GetBytes(text[..at].ToArray()));
            text = text[(at + 1)..];
            var length = text.IsEmpty ? 0 : ReadEscape(text, bytes);
            if (length == 0)
                return null;
            text = text[length..];
        }

        return [.. bytes, .. Encoding.UTF8.GetBytes(text.ToArray())];
    }

    /// <returns>The number of characters read; 0 if the escape is invalid.</returns>
    private static int ReadEscape(ReadOnlySpan<char> text, List<byte> bytes)
    {
        if (Letters.IndexOf(text[0]) is >= 0 and var index)
        {
            bytes.Add((byte)Meanings[index]);
            return 1;
        }

        if (Prefix(text, 3, static c => c is >= '0' and <= '7') is { Length: > 0 } octal)
        {
            bytes.Add((byte)Convert.ToInt32(octal, 8));
            return octal.Length;
        }

        var hex = Prefix(
            text[1..],
            text[0] switch
            {
                'x' or 'X' => 2,
                'u' => 4,
                'U' => 8,
                _ => 0,
            },
            char.IsAsciiHexDigit
        );
        if (
            !uint.TryParse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var code)
            || !Rune.TryCreate(code, out var rune)
        )
            return 0;
        bytes.AddRange(text[0] is 'x' or 'X' ? [(byte)code] : Encoding.UTF8.GetBytes(rune.ToString()));
        return 1 + hex.Length;
    }

    private static string Prefix(ReadOnlySpan<char> text, int lengthMax, Func<char, bool> isDigit) =>
        string.Concat(text[..Math.Min(text.Length, lengthMax)].ToString().TakeWhile(isDigit));
}

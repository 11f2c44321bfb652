using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace RaftLog.Schemas;

/// <summary>
/// Keeps decoded text readable and searchable. Even the relaxed encoder of System.Text.Json escapes emoji and spaces
/// such as U+00A0.
/// </summary>
internal static partial class JsonEscapes
{
    /// <summary>Unescapes the characters above the control codes, in the output of a <c>Utf8JsonWriter</c>.</summary>
    internal static byte[] Reduce(byte[] json) =>
        json.AsSpan().IndexOf(@"\u"u8) < 0
            ? json
            : Encoding.UTF8.GetBytes(Escapes().Replace(Encoding.UTF8.GetString(json), Unescape));

    /// <summary>The writer has replaced lone surrogates, so the halves of a pair can be unescaped one by one.</summary>
    private static string Unescape(Match escape) =>
        int.TryParse(escape.Groups[1].ValueSpan, NumberStyles.AllowHexSpecifier, null, out var code) && code >= 0xA0
            ? $"{(char)code}"
            : escape.Value;

    [GeneratedRegex(@"\\(?:\\|u([0-9A-F]{4}))")]
    private static partial Regex Escapes();
}

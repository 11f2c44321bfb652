using System.Globalization;
using System.Text;

namespace RaftLog.Cli.Records;

/// <summary>A format string with placeholders for record fields: <c>%k\t%v{hex}\n</c>.</summary>
internal sealed class RecordTemplate
{
    private const string Escapes = @"\n \t \r \0 \xNN \\";

    private RecordTemplate(List<Part> parts) => Parts = parts;

    internal IReadOnlyList<Part> Parts { get; }

    /// <param name="template">The format string. It may contain <c>%%</c> and backslash escapes.</param>
    /// <param name="fields">The letters that may follow a percent sign.</param>
    /// <exception cref="FormatException">The template has an unknown field or escape, or has no field.</exception>
    internal static RecordTemplate Parse(string template, string fields)
    {
        var (parts, text) = (new List<Part>(), new List<byte>());
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(template); !rest.IsEmpty; )
        {
            if (rest is not [(byte)'%', ..] || rest.StartsWith("%%"u8))
            {
                rest = rest[0] == '%' ? rest[1..] : rest;
                text.Add(ReadLiteral(ref rest) ?? throw InvalidTemplateError());
                continue;
            }

            // kcat writes the value as %s, and its size as %S.
            var field = (rest.Length > 1 ? (char)rest[1] : ' ') switch
            {
                's' => 'v',
                'S' => 'V',
                var letter => letter,
            };
            if (!fields.Contains(field))
                throw InvalidTemplateError();
            rest = rest[2..];
            EndText();
            parts.Add(new Part(field, [], field is 'k' or 'v' ? FieldEncoding.ReadSuffix(ref rest) : null));
        }

        EndText();
        return parts.Exists(static part => part.Field != '\0')
            ? new RecordTemplate(parts)
            : throw InvalidTemplateError();

        void EndText()
        {
            if (text.Count > 0)
                parts.Add(new Part('\0', [.. text], null));
            text.Clear();
        }

        FormatException InvalidTemplateError() =>
            new(
                $"a template with at least one of {string.Join(' ', fields.Select(static letter => $"%{letter}"))}, and no escapes other than {Escapes} %%"
            );
    }

    /// <summary>Converts non-empty text with backslash escapes to bytes.</summary>
    /// <exception cref="FormatException">The text is empty, or has an unknown escape.</exception>
    internal static byte[] Unescape(string text)
    {
        List<byte> bytes = [];
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        do bytes.Add(
            ReadLiteral(ref rest)
                ?? throw new FormatException($"at least one character, with no escapes other than {Escapes}")
        );
        while (!rest.IsEmpty);
        return [.. bytes];
    }

    /// <summary>Consumes one byte or escape. Returns null if there is no valid one.</summary>
    private static byte? ReadLiteral(ref ReadOnlySpan<byte> rest)
    {
        (int Value, int Length) read = rest switch
        {
            [not (byte)'\\' and var plain, ..] => (plain, 1),
            [_, (byte)'x', _, _, ..]
                when byte.TryParse(
                    rest[2..4],
                    NumberStyles.AllowHexSpecifier,
                    CultureInfo.InvariantCulture,
                    out var code
                ) => (code, 4),
            [_, var letter, ..] when @"ntr0\"u8.IndexOf(letter) is >= 0 and var index => ("\n\t\r\0\\"[index], 2),
            _ => (0, 0),
        };
        rest = rest[read.Length..];
        return read.Length == 0 ? null : (byte)read.Value;
    }

    /// <param name="Field">A field letter, or <c>'\0'</c> for literal text.</param>
    /// <param name="Text">The literal text.</param>
    /// <param name="Encoding">The field's encoding; null for raw bytes.</param>
    internal readonly record struct Part(char Field, byte[] Text, FieldEncoding? Encoding);
}

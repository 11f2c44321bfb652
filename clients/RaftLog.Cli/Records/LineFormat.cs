using System.Globalization;

namespace RaftLog.Cli.Records;

/// <summary>
/// Parses a line into a record using a template. A field ends at the first occurrence of the literal text that follows
/// it.
/// </summary>
internal sealed class LineFormat
{
    private readonly List<RecordTemplate.Part> _parts;

    /// <exception cref="FormatException">The template cannot be used to split lines.</exception>
    internal LineFormat(string template)
    {
        // Lines arrive without their line terminator.
        _parts =
        [
            .. RecordTemplate
                .Parse(
                    template.EndsWith(@"\n", StringComparison.Ordinal) ? template[..^2] : template.TrimEnd('\n'),
                    "kvp"
                )
                .Parts,
        ];
        if (_parts.Exists(static part => part.Text.Contains((byte)'\n')))
            throw new FormatException("a single-line template");
        if (_parts.Zip(_parts.Skip(1)).Any(static pair => pair.First.Field != '\0' && pair.Second.Field != '\0'))
            throw new FormatException("a template with text between its fields");
    }

    /// <summary>Without <c>%v</c> the record is a tombstone. An empty key becomes null.</summary>
    /// <exception cref="FormatException">The line does not follow the template.</exception>
    internal OutgoingRecord Read(byte[] line)
    {
        var record = default(OutgoingRecord);
        ReadOnlySpan<byte> rest = line;
        for (var i = 0; i < _parts.Count; i++)
        {
            var (field, text, encoding) = _parts[i];
            if (field == '\0')
            {
                rest = rest.StartsWith(text) ? rest[text.Length..] : throw MissingTextError(text);
                continue;
            }

            var length =
                i + 1 == _parts.Count ? rest.Length
                : i + 2 == _parts.Count ? rest.LastIndexOf(_parts[i + 1].Text)
                : rest.IndexOf(_parts[i + 1].Text);
            if (length < 0)
                throw MissingTextError(_parts[i + 1].Text);
            var bytes = encoding?.Decode(rest[..length]) ?? rest[..length].ToArray();
            record = field switch
            {
                'k' => record with { Key = length == 0 ? null : bytes },
                'v' => record with { Value = bytes },
                _ => record with
                {
                    Partition = int.TryParse(
                        rest[..length],
                        NumberStyles.None,
                        CultureInfo.InvariantCulture,
                        out var number
                    )
                        ? number
                        : throw new FormatException("The partition is not a number."),
                },
            };
            rest = rest[length..];
        }

        return rest.IsEmpty
            ? record
            : throw new FormatException("The line has extra text after the end of the template.");
    }

    private static FormatException MissingTextError(byte[] text) =>
        new($"The line is missing the '{SafeText.Escape(text, keepsLayout: false)}' that the template requires.");
}

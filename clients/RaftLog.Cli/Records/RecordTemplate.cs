using System.Text;

namespace RaftLog.Cli.Records;

/// <summary>A format string with placeholders for record fields: <c>%k\t%v\n</c>.</summary>
internal sealed class RecordTemplate
{
    private RecordTemplate(List<(char Field, byte[] Text)> parts) => Parts = parts;

    /// <summary>
    /// The template's parts in order. Each is a field letter, or <c>'\0'</c> with literal UTF-8 text.
    /// </summary>
    internal IReadOnlyList<(char Field, byte[] Text)> Parts { get; }

    /// <param name="template">The format string. It may contain the escapes <c>\n \t \r \0 \\ %%</c>.</param>
    /// <param name="fields">The letters that may follow a percent sign.</param>
    /// <exception cref="FormatException">The template has an unknown field or escape, or has no field.</exception>
    internal static RecordTemplate Parse(string template, string fields)
    {
        var (parts, text) = (new List<(char, byte[])>(), new StringBuilder());
        for (var i = 0; i < template.Length; i++)
        {
            var (first, second) = (template[i], i + 1 < template.Length ? template[i + 1] : ' ');
            if (first is '%' or '\\')
                i++;
            if (first == '%' && fields.Contains(second))
            {
                EndText();
                parts.Add((second, []));
                continue;
            }

            text.Append(
                (first, second) switch
                {
                    ('\\', 'n') => '\n',
                    ('\\', 't') => '\t',
                    ('\\', 'r') => '\r',
                    ('\\', '0') => '\0',
                    ('\\', '\\') or ('%', '%') or (not ('\\' or '%'), _) => first,
                    _ => throw InvalidTemplateError(),
                }
            );
        }

        EndText();
        return parts.Exists(static part => part.Item1 != '\0')
            ? new RecordTemplate(parts)
            : throw InvalidTemplateError();

        void EndText()
        {
            if (text.Length > 0)
                parts.Add(('\0', Encoding.UTF8.GetBytes(text.ToString())));
            text.Clear();
        }

        FormatException InvalidTemplateError() =>
            new(
                $@"a template with at least one of {string.Join(' ', fields.Select(static letter => $"%{letter}"))}, and no escapes other than \n \t \r \0 \\ %%"
            );
    }
}

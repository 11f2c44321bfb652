using System.Text;

namespace RaftLog.Cli.Traffic;

/// <summary>A text with places for the parts of a record: <c>%k\t%v\n</c>.</summary>
internal sealed class RecordTemplate
{
    private RecordTemplate(List<(char Field, byte[] Text)> parts) => Parts = parts;

    /// <summary>In order: the letter of a field, or <c>'\0'</c> and text in UTF-8.</summary>
    internal IReadOnlyList<(char Field, byte[] Text)> Parts { get; }

    /// <param name="template">With the escapes <c>\n \t \r \0 \\ %%</c>.</param>
    /// <param name="fields">The letters that may follow a percent sign.</param>
    /// <exception cref="FormatException">It has another one, or none.</exception>
    internal static RecordTemplate Parse(string template, string fields)
    {
        var (parts, text) = (new List<(char, byte[])>(), new StringBuilder());
        for (var i = 0; i < template.Length; i++)
        {
            var (first, second) = (template[i], i + 1 < template.Length ? template[i + 1] : ' ');
            if (first is '%' or '\\') i++;
            if (first == '%' && fields.Contains(second))
            {
                EndText();
                parts.Add((second, []));
                continue;
            }

            text.Append((first, second) switch
            {
                ('\\', 'n') => '\n',
                ('\\', 't') => '\t',
                ('\\', 'r') => '\r',
                ('\\', '0') => '\0',
                ('\\', '\\') or ('%', '%') or (not ('\\' or '%'), _) => first,
                _ => throw Wrong(),
            });
        }

        EndText();
        return parts.Exists(static part => part.Item1 != '\0') ? new RecordTemplate(parts) : throw Wrong();

        void EndText()
        {
            if (text.Length > 0) parts.Add(('\0', Encoding.UTF8.GetBytes(text.ToString())));
            text.Clear();
        }

        FormatException Wrong() => new($@"a template with some of {string.Join(' ', fields.Select(static letter => $"%{letter}"))}, and no other escapes than \n \t \r \0 \\ %%");
    }
}

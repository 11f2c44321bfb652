using System.Text.Json;

namespace RaftLog.Cli;

/// <summary>
/// Formats rows as plain columns without borders, so that grep and awk can read them too. Control characters are
/// escaped.
/// </summary>
internal static class Table
{
    private const string Gap = "  ";

    /// <summary>Returns the headings, then one line per row. Numbers are right-aligned.</summary>
    internal static IEnumerable<string> Format(IReadOnlyList<Row> rows, bool isWide)
    {
        if (rows.Count == 0)
            return [];
        var fields = rows.Select(row => FieldsOf(row, isWide).ToArray()).ToList();
        List<string[]> lines =
        [
            [.. fields[0].Select(HeadingOf)],
            .. fields.Select(static row => row.Select(static f => SafeText.Escape(f.Value.Text)).ToArray()),
        ];
        var columns = Enumerable
            .Range(0, lines[0].Length)
            .Select(i =>
                (
                    Width: lines.Max(line => SafeText.WidthOf(line[i])),
                    IsNumber: i > 0 && fields.Exists(row => row[i].Value.Value is long or double)
                )
            )
            .ToArray();
        return lines.Select(line =>
            string.Join(Gap, line.Select((text, i) => Pad(text, columns[i].Width, columns[i].IsNumber))).TrimEnd(' ')
        );
    }

    /// <summary>Formats one item: one line per field, then its nested tables.</summary>
    internal static IEnumerable<string> Format(Row item, bool isWide)
    {
        var fields = FieldsOf(item, isWide).Where(static f => f.Value.Value is not Row[]).ToList();
        var width = fields.Select(static f => HeadingOf(f).Length).DefaultIfEmpty().Max();
        return fields
            .Select(f => HeadingOf(f).PadRight(width) + Gap + SafeText.Escape(f.Value.Text))
            .Concat(FormatNested(item, isWide));
    }

    /// <summary>Formats an item's nested tables, each after an empty line.</summary>
    internal static IEnumerable<string> FormatNested(Row item, bool isWide) =>
        FieldsOf(item, isWide)
            .SelectMany(f => f.Value.Value is Row[] { Length: > 0 } rows ? Format(rows, isWide).Prepend("") : []);

    private static IEnumerable<Row.Field> FieldsOf(Row row, bool isWide) =>
        row.Where(f => f.Visibility == ColumnVisibility.Always || (isWide && f.Visibility == ColumnVisibility.Wide));

    private static string HeadingOf(Row.Field field)
    {
        var hasUnit = field.Value.Unit is { } unit && field.Name.EndsWith(unit, StringComparison.Ordinal);
        // Unit is not null when hasUnit is true.
        return JsonNamingPolicy.KebabCaseUpper.ConvertName(
            hasUnit ? field.Name[..^field.Value.Unit!.Length] : field.Name
        );
    }

    private static string Pad(string text, int width, bool isNumber)
    {
        var padding = new string(' ', width - SafeText.WidthOf(text));
        return isNumber ? padding + text : text + padding;
    }
}

using System.Globalization;
using System.Text.Json;

namespace RaftLog.Cli;

/// <summary>
/// One output value, with an exact machine-readable form and a human-readable form. An unknown value is null, shown as
/// a dash in tables.
/// </summary>
internal readonly struct Cell
{
    private readonly string? _text;

    private Cell(object? value, string? text = null) => (Value, _text) = (value, text);

    /// <summary>
    /// Null, a string, a long, a double, a bool, a <see cref="Row"/>, or an array of cells or of rows.
    /// </summary>
    internal object? Value { get; }

    /// <summary>
    /// The field name's unit suffix. Column headings omit it, since <see cref="Text"/> includes a unit.
    /// </summary>
    internal string? Unit { get; private init; }

    /// <summary>The human-readable form, not yet escaped.</summary>
    internal string Text =>
        _text
        ?? Value switch
        {
            null or "" or Cell[] { Length: 0 } => "-",
            bool flag => flag ? "yes" : "no",
            double number => number.ToString("0.##", CultureInfo.InvariantCulture),
            Cell[] cells => string.Join(',', cells.Select(static cell => cell.Text)),
            Row row => string.Join(' ', row.Select(static part => $"{part.Name}={part.Value.Text}")),
            Row[] rows => rows.Length.ToString(CultureInfo.InvariantCulture),
            _ => Convert.ToString(Value, CultureInfo.InvariantCulture) ?? "",
        };

    /// <summary>The elements of a list or table.</summary>
    internal IEnumerable<Cell> Items => Value as Cell[] ?? (Value as Row[] ?? []).Select(static Cell (row) => row);

    public static implicit operator Cell(string? value) => new(value);

    public static implicit operator Cell(long? value) => new(value);

    public static implicit operator Cell(double? value) =>
        new(value is { } number && double.IsFinite(number) ? number : null);

    public static implicit operator Cell(bool? value) => new(value);

    public static implicit operator Cell(Row? value) => new(value);

    /// <summary>Formats the id as Kafka's tools do.</summary>
    public static implicit operator Cell(Guid value) => new(value == Guid.Empty ? null : value.ToKafkaString());

    public static implicit operator Cell(DateTimeOffset? value) =>
        new(value is { } time ? DisplayFormat.Time(time) : null);

    /// <summary>Milliseconds; the field's name ends with <c>Ms</c>.</summary>
    public static implicit operator Cell(TimeSpan? value) =>
        new(
            value is { } time ? Math.Round(time.TotalMilliseconds, 3) : null,
            value is { } known ? DisplayFormat.Duration(known) : null
        )
        {
            Unit = "Ms",
        };

    /// <summary>A size in bytes; the field's name ends with <c>Bytes</c>.</summary>
    internal static Cell Bytes(long? bytes) =>
        new(bytes, bytes is { } known ? DisplayFormat.Bytes(known) : null) { Unit = "Bytes" };

    internal static Cell List(IEnumerable<int> numbers) =>
        new(numbers.Select(static Cell (number) => number).ToArray());

    internal static Cell List(IEnumerable<string> words) => new(words.Select(static Cell (word) => word).ToArray());

    /// <summary>Any JSON value. A number stays a <see cref="JsonElement"/>, so that it keeps all its digits.</summary>
    internal static Cell Json(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
            return new(
                json.ValueKind switch
                {
                    JsonValueKind.Array => json.EnumerateArray().Select(Json).ToArray(),
                    JsonValueKind.String or JsonValueKind.Null => json.GetString(),
                    _ => json,
                }
            );
        var row = new Row();
        foreach (var member in json.EnumerateObject())
            row.Add(member.Name, Json(member.Value));
        return row;
    }

    /// <summary>A nested table. Table output shows it below a single item, or as a row count in a list.</summary>
    internal static Cell Table(IEnumerable<Row> rows) => new(rows.ToArray());

    /// <summary>Returns the same value with different human-readable text.</summary>
    internal Cell WithText(string text) => new(Value, text) { Unit = Unit };
}

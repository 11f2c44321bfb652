using System.Collections;

namespace RaftLog.Cli;

/// <summary>
/// One result item, defined once for all formats: <c>new Row { { "name", topic.Name }, { "id", topic.Id,
/// ColumnVisibility.Wide } }</c>. All rows of a list have the same fields. Scripts rely on the field names.
/// </summary>
internal sealed class Row : IEnumerable<Row.Field>
{
    private readonly List<Field> _fields = [];

    /// <param name="name">
    /// The field name in camel case, with the unit last: <c>sizeBytes</c>. The column heading is derived from it.
    /// </param>
    /// <param name="visibility">The field's visibility in tables.</param>
    public void Add(string name, Cell value, ColumnVisibility visibility = ColumnVisibility.Always) =>
        _fields.Add(new Field(name, value, visibility));

    public IEnumerator<Field> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal readonly record struct Field(string Name, Cell Value, ColumnVisibility Visibility);
}

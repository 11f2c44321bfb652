using System.Collections;

namespace RaftLog.Cli;

/// <summary>
/// One item of a result, described once for all formats: <c>new Row { { "name", topic.Name }, { "id", topic.Id, Shown.Wide } }</c>. The rows of a list have
/// the same fields. Their names are a promise to scripts.
/// </summary>
internal sealed class Row : IEnumerable<Row.Field>
{
    private readonly List<Field> _fields = [];

    /// <param name="name">In camel case, with the unit last: <c>sizeBytes</c>. The heading of a table is made of it.</param>
    /// <param name="value">The value.</param>
    /// <param name="shown">Which tables have it.</param>
    public void Add(string name, Cell value, Shown shown = Shown.Always) => _fields.Add(new Field(name, value, shown));

    public IEnumerator<Field> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal readonly record struct Field(string Name, Cell Value, Shown Shown);
}

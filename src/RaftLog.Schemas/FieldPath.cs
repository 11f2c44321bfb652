namespace RaftLog.Schemas;

/// <summary>The location of a field, such as <c>$.lines[].price</c>. It is formatted only for a message.</summary>
internal sealed class FieldPath
{
    private const int SegmentsShownMax = 16;
    private const string AnyElement = "[]";

    private readonly FieldPath? _parent;
    private readonly string _name;

    private FieldPath(FieldPath? parent, string name) => (_parent, _name) = (parent, name);

    internal static FieldPath Root { get; } = new(null, "$");

    /// <summary>The path of an array's items or a map's values.</summary>
    internal FieldPath Elements => new(this, AnyElement);

    internal FieldPath this[string field] => new(this, field);

    public override string ToString() => Format(SegmentsShownMax);

    private string Format(int segments) =>
        _parent is null ? _name
        : segments == 0 ? ".."
        : $"{_parent.Format(segments - 1)}{(_name == AnyElement ? "" : ".")}{SchemaException.Clip(_name)}";
}

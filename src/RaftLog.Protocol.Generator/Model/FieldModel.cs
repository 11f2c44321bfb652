namespace RaftLog.Protocol.Generator.Model;

/// <summary>One declared field.</summary>
internal sealed record FieldModel
{
    /// <summary>
    /// The default of a nullable list that starts empty. Unlike a lazy list, it is allocated with the message.
    /// </summary>
    public const string NewList = "new()";

    public const string AllVersions = "0+";

    private const int ListObjectSize = 32;

    public required string Name { get; init; }

    /// <summary>The name of the property's backing field.</summary>
    public required string Backing { get; init; }

    /// <summary>The property's type as source, with its nullability.</summary>
    public required string Type { get; init; }

    public required string Accessibility { get; init; }

    public required bool HasInit { get; init; }

    /// <summary>The kind of the value, or of each element.</summary>
    public required WireKind Kind { get; init; }

    /// <summary>The element type as source when the field is a list, otherwise null.</summary>
    public required string? ElementType { get; init; }

    /// <summary>The row's class name when <see cref="Kind"/> is a row.</summary>
    public required string? Row { get; init; }

    /// <summary>
    /// The row's class name qualified by the message name, because a property may have the same name as the row.
    /// </summary>
    public required string? QualifiedRow { get; init; }

    /// <summary>The enum type to cast to and from, if the property is an enum.</summary>
    public required string? Enum { get; init; }

    /// <summary>Whether the C# type admits null.</summary>
    public required bool IsNullable { get; init; }

    /// <summary>False if the generator adds the attribute, so that reflection finds every field.</summary>
    public required bool HasAttribute { get; init; }

    /// <summary>The message versions that have the field.</summary>
    public required VersionSpan Versions { get; init; }

    /// <summary>The message versions in which the field is nullable; may be empty.</summary>
    public required VersionSpan NullIn { get; init; }

    /// <summary>The default as a C# expression; null for a lazily allocated list or row.</summary>
    public required string? Default { get; init; }

    public required int Tag { get; init; }

    public required bool Ignorable { get; init; }

    public required bool NeverFlexible { get; init; }

    public bool IsList => ElementType is not null;

    public bool IsTagged => Tag >= 0;

    /// <summary>
    /// True for an error message. It may quote a client's longest string, so it is truncated instead of rejected.
    /// </summary>
    public bool IsErrorMessage =>
        Kind == WireKind.String && !IsList && Name.EndsWith("ErrorMessage", StringComparison.Ordinal);

    /// <summary>
    /// True for a non-nullable list or row, which is allocated on first access. A null backing field means empty.
    /// </summary>
    public bool IsLazy => !IsNullable && (IsList || Kind == WireKind.Row);

    /// <summary>The field's heap size in a newly allocated object.</summary>
    public int ObjectSize => IsList ? 8 + (Default == NewList ? ListObjectSize : 0) : Kind.FieldSize(IsNullable);
}

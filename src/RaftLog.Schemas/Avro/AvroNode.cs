using System.Text.Json;

namespace RaftLog.Schemas.Avro;

/// <summary>The kinds of Avro types. The primitive types come first.</summary>
internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Array,
    Map,
    Union,
    Record,
    Enum,
    Fixed,
}

/// <summary>An Avro type. A named type is one object wherever it is used, so types can form cycles.</summary>
/// <param name="kind">The kind of type.</param>
/// <param name="keyword">The kind as written, which distinguishes <c>error</c> from <c>record</c>.</param>
internal sealed class AvroNode(AvroKind kind, string keyword)
{
    internal AvroKind Kind => kind;

    internal string Keyword { get; } = keyword;

    internal bool IsNamed => kind >= AvroKind.Record;

    /// <summary>The name with its namespace, or the keyword of an unnamed type. It is unique within a union.</summary>
    internal string FullName { get; set; } = keyword;

    internal string Name => FullName[(FullName.LastIndexOf('.') + 1)..];

    internal string Namespace => FullName[..Math.Max(0, FullName.LastIndexOf('.'))];

    /// <summary>The aliases, as full names.</summary>
    internal IReadOnlyList<string> Aliases { get; set; } = [];

    internal string? Doc { get; set; }

    /// <summary>The attributes that are not part of the type's structure, such as <c>logicalType</c>.</summary>
    internal IReadOnlyCollection<KeyValuePair<string, JsonElement>> Properties { get; set; } = [];

    /// <summary>A union's branches, or the single element type of an array or map.</summary>
    internal IReadOnlyList<AvroNode> Children { get; set; } = [];

    internal OrderedDictionary<string, AvroField> Fields { get; } = [];

    /// <summary>An enum's symbols, with their indexes.</summary>
    internal OrderedDictionary<string, int> Symbols { get; } = [];

    internal string? DefaultSymbol { get; set; }

    /// <summary>The size of a fixed type, in bytes.</summary>
    internal int Size { get; set; }

    /// <summary>The parameters of the <c>decimal</c> logical type; null for other types.</summary>
    internal AvroDecimal? Decimal { get; set; }

    /// <summary>Null unless the logical type is a date, a time or a timestamp.</summary>
    internal AvroTime? Time { get; set; }

    /// <summary>True for a union with at most one branch other than null.</summary>
    internal bool IsOptional => Children is [_] or [{ Kind: AvroKind.Null }, _] or [_, { Kind: AvroKind.Null }];

    public override string ToString() =>
        SchemaException.Clip(
            kind == AvroKind.Union
                ? $"[{string.Join(", ", Children.Take(20).Select(static branch => branch.FullName))}]"
            : IsNamed ? $"{Keyword} {FullName}"
            : Keyword
        );
}

internal sealed record AvroField(
    AvroNode Type,
    string? Doc,
    JsonElement? Default,
    string? Order,
    IReadOnlyList<string> Aliases,
    IReadOnlyCollection<KeyValuePair<string, JsonElement>> Properties
);

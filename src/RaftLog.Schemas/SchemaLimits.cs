namespace RaftLog.Schemas;

/// <summary>The limits on one schema. <see cref="WorkBudget"/> limits the time spent on it.</summary>
public static class SchemaLimits
{
    /// <summary>The size of a schema's text, in bytes of UTF-8.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>The number of schemas that a schema references, directly or indirectly.</summary>
    public const int ReferencesMax = 500;

    /// <summary>The length of a schema together with all schemas that it references.</summary>
    public const int TotalCharsMax = 4 << 20;

    /// <summary>The nesting depth of JSON, in a schema or in data.</summary>
    public const int DepthMax = 200;

    /// <summary>The length of a qualified name.</summary>
    internal const int NameCharsMax = 1000;

    /// <summary>The number of incompatibilities that one comparison reports.</summary>
    internal const int IncompatibilitiesMax = 20;
}

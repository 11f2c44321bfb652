namespace RaftLog.Client.SchemaRegistry;

/// <summary>The languages in which a schema can be written.</summary>
public enum SchemaFormat
{
    /// <summary>Apache Avro.</summary>
    Avro,

    /// <summary>JSON Schema.</summary>
    Json,

    /// <summary>Protocol Buffers.</summary>
    Protobuf,
}

/// <summary>A schema's text and references.</summary>
public sealed class SchemaDefinition(SchemaFormat format, string text)
{
    /// <summary>The schema's language.</summary>
    public SchemaFormat Format => format;

    /// <summary>The schema's text.</summary>
    public string Text { get; } = text ?? throw new ArgumentNullException(nameof(text));

    /// <summary>The registered schemas that the text refers to.</summary>
    public IReadOnlyList<SchemaReference> References { get; init; } = [];
}

/// <summary>A schema's dependency on a version of a subject.</summary>
public sealed class SchemaReference(string name, string subject, int version)
{
    /// <summary>The Avro type name, Protobuf import path or JSON Schema <c>$ref</c>.</summary>
    public string Name => name;

    /// <summary>The subject of the referenced schema.</summary>
    public string Subject => subject;

    /// <summary>The version of the referenced schema.</summary>
    public int Version => version;
}

/// <summary>A version of a subject.</summary>
public sealed class RegisteredSchema(int id, int version, SchemaDefinition schema)
{
    /// <summary>The schema id, which records carry.</summary>
    public int Id => id;

    /// <summary>The version within the subject.</summary>
    public int Version => version;

    /// <summary>The schema.</summary>
    public SchemaDefinition Schema => schema;
}

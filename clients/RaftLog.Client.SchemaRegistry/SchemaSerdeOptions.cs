namespace RaftLog.Client.SchemaRegistry;

/// <summary>The options of the Avro, Protobuf and JSON Schema serializers.</summary>
public sealed class SchemaSerdeOptions
{
    /// <summary>Whether to register a new schema. If false, the subject must already have the schema.</summary>
    public bool AutoRegister { get; init; } = true;

    /// <summary>
    /// Whether to write with the subject's latest version, and register nothing. A serializer keeps the version that
    /// was the latest at its first record.
    /// </summary>
    public bool UseLatestVersion { get; init; }

    /// <summary>
    /// The id of the schema to write with, whatever the subject; null for none. Nothing is registered.
    /// </summary>
    public int? UseSchemaId { get; init; }

    /// <summary>Whether the registry normalizes the schema before it registers it or looks it up.</summary>
    public bool Normalize { get; init; }

    /// <summary>
    /// Returns the subject for a topic and the full name of a type. It is called once for each combination. Null
    /// selects <c>TOPIC-key</c> and <c>TOPIC-value</c>.
    /// </summary>
    public Func<SerializationContext, string, string>? SubjectName { get; init; }
}

namespace RaftLog.Client.SchemaRegistry;

/// <summary>The options of the Avro, Protobuf and JSON Schema serializers.</summary>
public sealed class SchemaSerdeOptions
{
    /// <summary>Whether to register a new schema. If false, the subject must already have the schema.</summary>
    public bool AutoRegister { get; init; } = true;

    /// <summary>Whether the registry normalizes the schema before it registers it or looks it up.</summary>
    public bool Normalize { get; init; }

    /// <summary>
    /// Returns the subject for a topic and the full name of a type. It is called once for each combination. Null
    /// selects <c>TOPIC-key</c> and <c>TOPIC-value</c>.
    /// </summary>
    public Func<SerializationContext, string, string>? SubjectName { get; init; }
}

using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Serializes JSON in Confluent's wire format, with a JSON Schema that is derived from <typeparamref name="T"/>.
/// Deserializing does not call the registry. Thread-safe.
/// </summary>
public sealed class JsonSchemaSerde<T> : ISerde<T>, IAsyncRecordSerializer<T>, IAsyncRecordDeserializer<T>
{
    private const string NeedsReflection =
        "This constructor uses reflection. Pass the JsonTypeInfo of a JsonSerializerContext instead.";

    private readonly ISerde<T> _json;
    private readonly SchemaIds<Type> _ids;

    /// <summary>Writes property names as declared, and rejects null in a non-nullable property.</summary>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public JsonSchemaSerde(SchemaRegistryClient registry)
        : this(registry, new SchemaSerdeOptions()) { }

    /// <inheritdoc cref="JsonSchemaSerde{T}(SchemaRegistryClient)"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public JsonSchemaSerde(SchemaRegistryClient registry, SchemaSerdeOptions options)
        : this(
            registry,
            (JsonTypeInfo<T>)
                new JsonSerializerOptions
                {
                    PropertyNameCaseInsensitive = true,
                    RespectNullableAnnotations = true,
                    TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
                }.GetTypeInfo(typeof(T)),
            options
        ) { }

    /// <summary>Uses the given contract, which also works with trimming and native AOT.</summary>
    public JsonSchemaSerde(SchemaRegistryClient registry, JsonTypeInfo<T> type, SchemaSerdeOptions? options = null)
    {
        _json = Serdes.Json(type);
        var schema = type.GetJsonSchemaAsNode(
            new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = PrepareForEvolution }
        );
        if (schema is JsonObject root)
        {
            root.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
            root.Insert(1, "title", typeof(T).Name);
        }

        Schema = new(SchemaFormat.Json, schema.ToJsonString());
        _ids = new(registry, options, static each => each.ToString(), _ => Task.FromResult(Schema));
    }

    /// <summary>The schema to register. It may be replaced, but values are not validated against it.</summary>
    public SchemaDefinition Schema { get; init; }

    /// <inheritdoc/>
    public async ValueTask SerializeAsync(
        T value,
        IBufferWriter<byte> writer,
        SerializationContext context,
        CancellationToken ct
    )
    {
        // Encode before waiting for the registry, because the caller may reuse the value after this method returns.
        var encoded = new ArrayBufferWriter<byte>();
        _json.Serialize(value, encoded, context);
        await _ids.WriteAsync(typeof(T), writer, context, ct).ConfigureAwait(false);
        writer.Write(encoded.WrittenSpan);
    }

    /// <inheritdoc/>
    public ValueTask<T> DeserializeAsync(
        ReadOnlyMemory<byte> data,
        SerializationContext context,
        CancellationToken ct
    ) => new(_json.Deserialize(SchemaIds<Type>.Read(data, context).Payload.Span, context));

    /// <summary>Closes each object and makes nullable properties optional, so that adding one is compatible.</summary>
    private static JsonNode PrepareForEvolution(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is not JsonObject keywords || !keywords.ContainsKey("properties"))
            return schema;
        var type = context.TypeInfo;
        if (!type.Properties.Any(static property => property.IsExtensionData))
            keywords["additionalProperties"] = false;
        var omitsDefaults = type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;
        var optional = type.Properties.Where(property =>
            !property.IsRequired && (omitsDefaults || property.IsGetNullable || property.ShouldSerialize is not null)
        );
        (keywords["required"] as JsonArray)?.RemoveAll(name =>
            optional.Any(property => property.Name == name?.ToString())
        );
        return schema;
    }
}

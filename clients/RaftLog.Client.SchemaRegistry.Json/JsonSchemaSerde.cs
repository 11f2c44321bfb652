using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Records;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Serializes JSON in Confluent's wire format, with a JSON Schema that is derived from <typeparamref name="T"/>.
/// Deserializing does not call the registry. Thread-safe.
/// </summary>
public sealed class JsonSchemaSerde<T>
    : ISerde<T>,
        IAsyncRecordSerializer<T>,
        IAsyncRecordDeserializer<T>,
        ICheckedSerde
{
    private const string NeedsReflection =
        "This constructor uses reflection. Pass the JsonTypeInfo of a JsonSerializerContext instead.";

    private readonly ISerde<T> _json;
    private readonly ISerde<T> _strictJson;
    private readonly AsyncCache<SerializationContext, (int Id, ValueCheck? Check)> _ids;

    /// <summary>Writes property names as declared, and rejects null in a non-nullable property.</summary>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public JsonSchemaSerde(SchemaRegistryClient registry)
        : this(registry, new SchemaSerdeOptions()) { }

    /// <inheritdoc cref="JsonSchemaSerde{T}(SchemaRegistryClient)"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public JsonSchemaSerde(SchemaRegistryClient registry, SchemaSerdeOptions options)
        : this(registry, ReflectedContract(), options) { }

    /// <summary>Uses the given contract, which also works with trimming and native AOT.</summary>
    public JsonSchemaSerde(SchemaRegistryClient registry, JsonTypeInfo<T> type, SchemaSerdeOptions? options = null)
    {
        (_json, _strictJson) = (Serdes.Json(type), Serdes.Json(WithRequiredProperties(type)));
        var derived = Derive(type);
        Schema = derived.Definition;
        var ids = new SchemaIds(registry, options, SchemaFormat.Json);
        _ids = new(async context =>
        {
            if (ids.IsSelected || !ReferenceEquals(Schema, derived.Definition))
                return (await FindIdAsync(ids, context, Schema).ConfigureAwait(false), null);
            try
            {
                return (await FindIdAsync(ids, context, Schema).ConfigureAwait(false), derived.Check);
            }
            catch (SchemaRegistryException e)
                when (e.Status is 404 or 409 or 422
                    && new DerivedSchema(type, isLegacy: true) is var legacy
                    && legacy.Definition.Text != Schema.Text
                )
            {
                // A subject that cannot get the corrected schema keeps working with the schema that it has.
                return (await FindIdAsync(ids, context, legacy.Definition).ConfigureAwait(false), legacy.Check);
            }
        });
    }

    /// <summary>The schema to register. It may be replaced, but values are not validated against it.</summary>
    public SchemaDefinition Schema { get; init; }

    /// <inheritdoc/>
    /// <remarks>
    /// Confluent's serializer obeys Newtonsoft's <c>[JsonIgnore]</c>, so a producer must not publish such a member.
    /// </remarks>
    public IReadOnlyList<SerdeProblem> FindProblems(bool isWriting)
    {
        var problems = (_json as ICheckedSerde)?.FindProblems(isWriting) ?? [];
        return problems.FirstOrDefault(static problem => problem.IsLeak) is { } leak
            ? throw new ArgumentException($"{leak.Message}.")
            : problems;
    }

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
        var (id, check) = await _ids.GetAsync(new(context.Topic, context.IsKey), ct).ConfigureAwait(false);
        check?.Require(encoded.WrittenMemory);
        SchemaFraming.WriteId(id, writer);
        writer.Write(encoded.WrittenSpan);
    }

    /// <inheritdoc/>
    public ValueTask<T> DeserializeAsync(
        ReadOnlyMemory<byte> data,
        SerializationContext context,
        CancellationToken ct
    ) => new(_strictJson.Deserialize(SchemaIds.Read(data, context).Payload.Span, context));

    /// <summary>System.Text.Json cannot export a parameter whose default is the <c>default</c> of a struct.</summary>
    private static DerivedSchema Derive(JsonTypeInfo<T> type)
    {
        try
        {
            return new DerivedSchema(type);
        }
        catch (JsonException e) when (FindStructDefault(type, []) is { } property)
        {
            var (name, declared) = (property.Name, property.PropertyType.Name);
            throw new ArgumentException(
                $"No JSON Schema can be derived for the parameter {declared} {name} = default of {property.DeclaringType.Name}. Declare it as {declared}? {name} = null.",
                nameof(type),
                e
            );
        }
    }

    private static JsonPropertyInfo? FindStructDefault(JsonTypeInfo contract, HashSet<Type> seen)
    {
        var parts = contract
            .Properties.Select(static each => each.PropertyType)
            .Concat(contract.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType) ?? [])
            .Append(contract.ElementType ?? contract.Type);
        return contract.Properties.FirstOrDefault(static each =>
            each
                is {
                    AssociatedParameter: { HasDefaultValue: true, DefaultValue: null },
                    PropertyType.IsValueType: true
                }
            && Nullable.GetUnderlyingType(each.PropertyType) is null
        )
            ?? parts
                .Where(seen.Add)
                .Select(part =>
                    contract.Options.TryGetTypeInfo(part, out var inner) ? FindStructDefault(inner, seen) : null
                )
                .FirstOrDefault(static found => found is not null);
    }

    private static Task<int> FindIdAsync(SchemaIds ids, SerializationContext context, SchemaDefinition schema) =>
        ids.FindAsync(
            context,
            typeof(T).ToString(),
            () => Task.FromResult(schema),
            version =>
                Task.FromResult(JsonNode.DeepEquals(JsonNode.Parse(version.Schema.Text), JsonNode.Parse(schema.Text)))
        );

    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    private static JsonTypeInfo<T> ReflectedContract()
    {
        var options = new JsonSerializerOptions
        {
            PropertyNameCaseInsensitive = true,
            RespectNullableAnnotations = true,
            AllowOutOfOrderMetadataProperties = true,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
        };
        options.MakeReadOnly();
#pragma warning disable CA2263 // The generic overload needs .NET 11.
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
#pragma warning restore CA2263
    }

    /// <summary>Returns a contract that requires the same properties as the derived schema.</summary>
    private static JsonTypeInfo<T> WithRequiredProperties(JsonTypeInfo<T> type)
    {
        // A contract that was built or changed by hand cannot be resolved again.
        var options = type.Options;
        if (
            options.TypeInfoResolver is not { } resolver
            || !options.TryGetTypeInfo(typeof(T), out var resolved)
            || resolved != type
        )
            return type;
        var strict = new JsonSerializerOptions(options)
        {
            RespectRequiredConstructorParameters = true,
            TypeInfoResolver = resolver.WithAddedModifier(contract =>
            {
                foreach (var property in contract.Properties.Where(static each => each.IsRequired))
                    property.IsRequired = options
                        .GetTypeInfo(contract.Type)
                        .Properties.Any(original =>
                            original.Name == property.Name && !DerivedSchema.IsOptional(original)
                        );
            }),
        };
#pragma warning disable CA2263 // The generic overload needs .NET 11.
        return (JsonTypeInfo<T>)strict.GetTypeInfo(typeof(T));
#pragma warning restore CA2263
    }
}

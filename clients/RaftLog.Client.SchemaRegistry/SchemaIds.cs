using System.Buffers;
using RaftLog.Records;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Finds, writes and reads the schema ids of one serializer. Thread-safe.</summary>
/// <typeparam name="TSchema">The format's representation of a schema.</typeparam>
internal sealed class SchemaIds<TSchema>
    where TSchema : notnull
{
    private readonly SchemaRegistryClient _registry;
    private readonly SchemaSerdeOptions _options;
    private readonly AsyncCache<(SerializationContext Context, TSchema Schema), int> _ids;

    internal SchemaIds(
        SchemaRegistryClient registry,
        SchemaSerdeOptions? options,
        Func<TSchema, string> nameOf,
        Func<TSchema, Task<SchemaDefinition>> define
    )
    {
        ArgumentNullException.ThrowIfNull(registry);
        (_registry, _options) = (registry, options ?? new());
        _ids = new(async key =>
        {
            var subject = _options.SubjectName?.Invoke(key.Context, nameOf(key.Schema))
                ?? $"{key.Context.Topic}-{(key.Context.IsKey ? "key" : "value")}";
            var schema = await define(key.Schema).ConfigureAwait(false);
            return _options.AutoRegister
                ? await registry.RegisterAsync(subject, schema, _options.Normalize).ConfigureAwait(false)
                : (await registry.LookUpAsync(subject, schema, _options.Normalize).ConfigureAwait(false)).Id;
        });
    }

    /// <summary>Returns the schema id from the record's header or from the data, and the remaining data.</summary>
    /// <exception cref="InvalidDataException">The record has no schema id.</exception>
    internal static (SchemaId Id, ReadOnlyMemory<byte> Payload) Read(
        ReadOnlyMemory<byte> data,
        in SerializationContext context
    ) =>
        SchemaFraming.TrySplit(
            data,
            context.Headers.GetLast(SchemaFraming.HeaderOf(context.IsKey))?.Value,
            out var id,
            out var payload
        )
            ? (id, payload)
            : throw new InvalidDataException(
                "The data does not start with a schema id (magic byte 0), so no schema registry serializer wrote it."
            );

    internal async ValueTask WriteAsync(
        TSchema schema,
        IBufferWriter<byte> writer,
        SerializationContext context,
        CancellationToken ct
    ) =>
        SchemaFraming.WriteId(
            await _ids.GetAsync((new(context.Topic, context.IsKey), schema), ct).ConfigureAwait(false),
            writer
        );

    /// <summary>Registers or looks up a dependency under a subject of its name.</summary>
    internal async Task<SchemaReference> ReferenceAsync(string name, SchemaDefinition schema)
    {
        if (_options.AutoRegister)
            await _registry.RegisterAsync(name, schema, _options.Normalize).ConfigureAwait(false);
        return new(
            name,
            name,
            (await _registry.LookUpAsync(name, schema, _options.Normalize).ConfigureAwait(false)).Version
        );
    }
}

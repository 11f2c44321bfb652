using System.Net;
using RaftLog.Records;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Chooses the schema id that a serializer writes, as its options direct. Caches nothing. Thread-safe.
/// </summary>
internal sealed class SchemaIds
{
    private readonly SchemaRegistryClient _registry;
    private readonly SchemaSerdeOptions _options;
    private readonly SchemaFormat _format;

    internal SchemaIds(SchemaRegistryClient registry, SchemaSerdeOptions? options, SchemaFormat format)
    {
        ArgumentNullException.ThrowIfNull(registry);
        if (options is { UseLatestVersion: true, UseSchemaId: not null })
            throw new ArgumentException("UseLatestVersion and UseSchemaId are both set. Set one.", nameof(options));
        if (options is { UseSchemaId: < 1 and var id })
            throw new ArgumentException($"UseSchemaId is {id}, but schema ids start at 1.", nameof(options));
        (_registry, _options, _format) = (registry, options ?? new(), format);
    }

    /// <summary>True if the options select a registered schema, which may differ from the schema of the type.</summary>
    internal bool IsSelected => _options.UseLatestVersion || _options.UseSchemaId is not null;

    /// <summary>True if the serializer registers the schema of its type.</summary>
    internal bool Registers => _options.AutoRegister && !IsSelected;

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

    /// <summary>Returns the id to write for a type.</summary>
    /// <param name="context">Determines the subject.</param>
    /// <param name="type">The full name of the type.</param>
    /// <param name="define">Returns the schema of the type.</param>
    /// <param name="matches">
    /// Returns whether a registered schema is the schema of the type. The registry compares texts, and a generated
    /// class does not keep the text and the references that were registered.
    /// </param>
    internal async Task<int> FindAsync(
        SerializationContext context,
        string type,
        Func<Task<SchemaDefinition>> define,
        Func<RegisteredSchema, Task<bool>> matches
    )
    {
        if (_options.UseSchemaId is { } id)
            return Checked(id, await _registry.GetSchemaAsync(id).ConfigureAwait(false));
        var subject = _options.SubjectName?.Invoke(context, type)
            ?? $"{context.Topic}-{(context.IsKey ? "key" : "value")}";
        if (_options.UseLatestVersion)
        {
            var latest = await _registry.GetVersionAsync(subject).ConfigureAwait(false);
            return Checked(latest.Id, latest.Schema);
        }

        try
        {
            var schema = await define().ConfigureAwait(false);
            return _options.AutoRegister
                ? await _registry.RegisterAsync(subject, schema, _options.Normalize).ConfigureAwait(false)
                : (await _registry.LookUpAsync(subject, schema, _options.Normalize).ConfigureAwait(false)).Id;
        }
        catch (SchemaRegistryException e) when (!_options.AutoRegister && e.StatusCode == HttpStatusCode.NotFound)
        {
            foreach (var number in await _registry.GetVersionsAsync(subject).ConfigureAwait(false))
            {
                var version = await _registry.GetVersionAsync(subject, number).ConfigureAwait(false);
                if (version.Schema.Format == _format && await matches(version).ConfigureAwait(false))
                    return version.Id;
            }

            throw new SchemaRegistryException(
                e.ErrorCode,
                $"No version of subject {subject} has the schema of {type}, and AutoRegister is false: {e.Message}. Register the schema, or set UseLatestVersion or UseSchemaId."
            );
        }
    }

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

    private int Checked(int id, SchemaDefinition schema) =>
        schema.Format == _format
            ? id
            : throw new InvalidOperationException(
                $"Schema {id} has the format {schema.Format}, but the serializer writes {_format}. Select another schema."
            );
}

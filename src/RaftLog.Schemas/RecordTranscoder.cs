using System.Buffers;
using System.Text.Json;
using RaftLog.Records;

namespace RaftLog.Schemas;

/// <summary>A key or value that carries a schema id, converted for display.</summary>
/// <param name="Id">The schema's id or GUID.</param>
/// <param name="Type">The <c>schemaType</c>.</param>
/// <param name="Json">The data as UTF-8 JSON; null if it cannot be decoded.</param>
/// <param name="Problem">The reason that <paramref name="Json"/> is null.</param>
/// <param name="Warning">The reason that <paramref name="Json"/> may differ from the producer's data.</param>
public sealed record DecodedData(SchemaId Id, string Type, byte[]? Json, string? Problem, string? Warning = null);

/// <summary>
/// Converts keys and values to and from JSON, with the schemas of any registry. The console and the CLI use it. Not
/// thread-safe.
/// </summary>
/// <param name="get">
/// Sends a GET for a path of the registry's REST API. Returns null if the resource is missing.
/// </param>
public sealed class RecordTranscoder(Func<string, Task<JsonElement?>> get)
{
    private const int CachedCharsMax = 2 * SchemaLimits.TotalCharsMax;
    private const int CharsPerEntry = 1000;

    /// <summary>
    /// Plain binary data can start like any id. After this many unknown ids, only cached ids are used.
    /// </summary>
    private const int UnknownIdsMax = 100;

    private readonly Dictionary<string, Task<Loaded?>> _schemas = [];
    private readonly Dictionary<Source, int> _unknownIds = [];
    private long _cachedChars;

    /// <summary>True to add the fields that Protobuf omits, so that a filter finds their default values.</summary>
    public bool WithDefaults { get; init; }

    /// <summary>
    /// Returns null if the data has no schema id, if the registry does not have that id, or if the data may be plain
    /// binary data that only starts like an id.
    /// </summary>
    /// <param name="topic">The record's topic.</param>
    /// <param name="isKey">True for a key.</param>
    /// <param name="data">The key or value.</param>
    /// <param name="idHeader">The record's <see cref="SchemaFraming.HeaderOf"/> header; null if it has none.</param>
    /// <exception cref="SchemaException">The registered schema cannot be parsed.</exception>
    public async Task<DecodedData?> DecodeAsync(string topic, bool isKey, ReadOnlyMemory<byte> data, byte[]? idHeader)
    {
        var isLong = data.Length == sizeof(long);
        if (
            !SchemaFraming.TrySplit(data, idHeader, out var id, out var payload)
            || await LoadAsync(id.Path, new Source(topic, isKey, isLong)) is not { } loaded
        )
            return null;
        var decoded = Decode(id, loaded.Schema, payload);

        // A 64-bit integer of some millions starts like a small id, and binary keys are common. Either can decode by
        // chance, above all with a schema that any bytes match.
        var fits = loaded.Schema.HasStructure && decoded is { Problem: null, Warning: null };
        var mayBePlain = isLong || (isKey && !fits);
        if (!mayBePlain && fits)
            loaded.SeenIn = (topic, isKey);
        if (!mayBePlain || idHeader is not null || id.Number == 0 || (fits && loaded.SeenIn == (topic, isKey)))
            return decoded;
        if (loaded.Subjects is null)
        {
            // The empty list remains if the request fails, so that it is not repeated for every record.
            loaded.Subjects = [];
            loaded.Subjects = await SubjectsOfAsync(id);
        }

        return loaded.Subjects.Exists(subject => IsSubjectOf(topic, isKey, subject)) ? decoded : null;
    }

    /// <summary>
    /// Returns a function that converts JSON to a key or value with its schema id, and throws
    /// <see cref="SchemaException"/> for JSON that does not match. Returns null if the version does not exist.
    /// </summary>
    /// <param name="version">The version; null for the latest.</param>
    /// <param name="message">The name of the Protobuf message; null for the first message.</param>
    /// <exception cref="SchemaException">The registered schema cannot be parsed.</exception>
    public async Task<Func<byte[], byte[]>?> CreateEncoderAsync(string subject, int? version, string? message)
    {
        if (
            await LoadAsync(
                $"subjects/{Uri.EscapeDataString(subject)}/versions/{(object?)version ?? "latest"}",
                depth: 0
            )
            is not { Id: var id, Schema: var schema }
        )
            return null;
        return json =>
        {
            var output = new ArrayBufferWriter<byte>();
            SchemaFraming.WriteId(id, output);
            schema.Encode(json, output, message);
            return output.WrittenSpan.ToArray();
        };
    }

    /// <summary>Returns null if the registry does not have the id.</summary>
    /// <exception cref="SchemaException">The registered schema cannot be parsed.</exception>
    public async Task<ParsedSchema?> FindAsync(SchemaId id) => (await LoadAsync(id.Path, depth: 0))?.Schema;

    /// <summary>Removes the failed and missing responses from the cache, so that they are requested again.</summary>
    public void ClearFailures()
    {
        _unknownIds.Clear();
        foreach (var (path, loading) in _schemas)
        {
            if (loading is not { IsCompletedSuccessfully: true, Result: not null } && _schemas.Remove(path))
                _cachedChars -= CharsPerEntry;
            else if (loading is { IsCompletedSuccessfully: true, Result: { Subjects: [] } loaded })
                loaded.Subjects = null;
        }
    }

    private DecodedData Decode(SchemaId id, ParsedSchema schema, ReadOnlyMemory<byte> payload)
    {
        try
        {
            var (json, warning) = schema.Decode(payload, WithDefaults);
            return new(id, schema.Type, json, null, warning is null ? null : $"With schema {id}, {warning}.");
        }
        catch (SchemaException e)
        {
            return new(id, schema.Type, null, $"The data does not match schema {id}: {e.Message}.");
        }
    }

    /// <summary>True for the names of the subject name strategies TopicName and TopicRecordName.</summary>
    private static bool IsSubjectOf(string topic, bool isKey, string subject) =>
        subject.StartsWith(topic + "-", StringComparison.Ordinal)
        && subject[(topic.Length + 1)..] is var suffix
        && suffix != (isKey ? "value" : "key")
        && !suffix.Contains('-');

    private static JsonElement? Member(JsonElement owner, string name, JsonValueKind kind) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out var value) && value.ValueKind == kind
            ? value
            : null;

    private static string? Text(JsonElement owner, string name) =>
        Member(owner, name, JsonValueKind.String)?.GetString();

    private async Task<List<string>> SubjectsOfAsync(SchemaId id) =>
        await get($"{id.Path}/subjects?deleted=true") is { ValueKind: JsonValueKind.Array } subjects
            ? [.. subjects.EnumerateArray().Select(static each => each.ToString())]
            : [];

    private async Task<Loaded?> LoadAsync(string path, Source source)
    {
        var isNew = !_schemas.ContainsKey(path);
        if (isNew && _unknownIds.GetValueOrDefault(source) >= UnknownIdsMax)
            return null;
        var loaded = await LoadAsync(path, depth: 0);
        if (isNew && loaded is null)
            _unknownIds[source] = _unknownIds.GetValueOrDefault(source) + 1;
        return loaded;
    }

    private async Task<Loaded?> LoadAsync(string path, int depth)
    {
        if (depth == 0 && _cachedChars > CachedCharsMax)
        {
            _schemas.Clear();
            _unknownIds.Clear();
            _cachedChars = 0;
        }

        // Failures are cached too. A task is stored only when it has completed, so a cycle of references cannot hang.
        if (!_schemas.TryGetValue(path, out var loading))
        {
            await Task.WhenAny(loading = FetchAsync(path, depth));
            _schemas[path] = loading;
        }

        return await loading;
    }

    private async Task<Loaded?> FetchAsync(string path, int depth)
    {
        if (depth > SchemaLimits.ReferencesMax)
            throw new SchemaException("the references form a cycle");
        _cachedChars += CharsPerEntry;
        if (await get(path) is not { } response)
            return null;
        List<(string, ParsedSchema)> references = [];
        foreach (var reference in Member(response, "references", JsonValueKind.Array)?.EnumerateArray().ToList() ?? [])
        {
            var (subject, version) = (
                Text(reference, "subject") ?? "",
                Member(reference, "version", JsonValueKind.Number)
            );
            var referenced = await LoadAsync(
                $"subjects/{Uri.EscapeDataString(subject)}/versions/{version}?deleted=true",
                depth + 1
            ) ?? throw new SchemaException($"the referenced version {version} of subject '{subject}' is not found");
            references.Add((Text(reference, "name") ?? "", referenced.Schema));
        }

        var schema = SchemaParser.Parse(
            Text(response, "schemaType") ?? ParsedSchema.AvroType,
            Text(response, "schema") ?? "",
            references
        );
        _cachedChars += schema.TotalChars;
        return new(Member(response, "id", JsonValueKind.Number)?.GetInt32() ?? 0, schema);
    }

    private readonly record struct Source(string Topic, bool IsKey, bool IsLong);

    private sealed record Loaded(int Id, ParsedSchema Schema)
    {
        /// <summary>Where the last data was found that certainly has this schema.</summary>
        internal (string Topic, bool IsKey)? SeenIn { get; set; }

        /// <summary>Null until the subjects are needed.</summary>
        internal List<string>? Subjects { get; set; }
    }
}

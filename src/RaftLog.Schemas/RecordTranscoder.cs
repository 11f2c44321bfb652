using System.Buffers;
using System.Text.Json;
using RaftLog.Records;

namespace RaftLog.Schemas;

/// <summary>A key or value that carries a schema id, converted for display.</summary>
/// <param name="Id">The schema's id or GUID.</param>
/// <param name="Type">The <c>schemaType</c>.</param>
/// <param name="Json">The data as UTF-8 JSON; null if it cannot be decoded.</param>
/// <param name="Problem">The reason that <paramref name="Json"/> is null.</param>
public sealed record DecodedData(SchemaId Id, string Type, byte[]? Json, string? Problem);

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

    private readonly Dictionary<string, Task<Loaded?>> _schemas = [];
    private long _cachedChars;

    /// <summary>Returns null if the data has no schema id, or the registry does not have that id.</summary>
    /// <param name="data">The key or value.</param>
    /// <param name="idHeader">The record's <see cref="SchemaFraming.HeaderOf"/> header; null if it has none.</param>
    /// <exception cref="SchemaException">The registered schema cannot be parsed.</exception>
    public async Task<DecodedData?> DecodeAsync(ReadOnlyMemory<byte> data, byte[]? idHeader)
    {
        if (
            !SchemaFraming.TrySplit(data, idHeader, out var id, out var payload)
            || await LoadAsync(id.Path, depth: 0) is not { Schema: var schema }
        )
            return null;
        try
        {
            return new(id, schema.Type, schema.Decode(payload), null);
        }
        catch (SchemaException e)
        {
            return new(id, schema.Type, null, $"The data does not match schema {id}: {e.Message}.");
        }
    }

    /// <summary>
    /// Returns a function that converts JSON to a key or value with its schema id, and throws
    /// <see cref="SchemaException"/> for JSON that does not match. Returns null if the version does not exist.
    /// </summary>
    /// <param name="subject">The subject.</param>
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
            is not var (id, schema)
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

    /// <summary>Removes the failed and missing schemas from the cache, so that they are requested again.</summary>
    public void ClearFailures()
    {
        foreach (var (path, loading) in _schemas)
        {
            if (loading is not { IsCompletedSuccessfully: true, Result: not null } && _schemas.Remove(path))
                _cachedChars -= CharsPerEntry;
        }
    }

    private static JsonElement? Member(JsonElement owner, string name, JsonValueKind kind) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out var value) && value.ValueKind == kind
            ? value
            : null;

    private static string? Text(JsonElement owner, string name) =>
        Member(owner, name, JsonValueKind.String)?.GetString();

    private async Task<Loaded?> LoadAsync(string path, int depth)
    {
        if (depth == 0 && _cachedChars > CachedCharsMax)
        {
            _schemas.Clear();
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

        var schema = ParsedSchema.Parse(
            Text(response, "schemaType") ?? ParsedSchema.AvroType,
            Text(response, "schema") ?? "",
            references
        );
        _cachedChars += schema.TotalChars;
        return new(Member(response, "id", JsonValueKind.Number)?.GetInt32() ?? 0, schema);
    }

    private sealed record Loaded(int Id, ParsedSchema Schema);
}

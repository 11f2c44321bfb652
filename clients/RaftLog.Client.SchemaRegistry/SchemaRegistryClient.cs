using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Records;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// A client for any registry with Confluent's REST API. Calls throw <see cref="SchemaRegistryException"/>, and are not
/// cached; the serializers cache what they need. Thread-safe.
/// </summary>
/// <param name="options">The registry's URL and credentials.</param>
public sealed class SchemaRegistryClient(SchemaRegistryClientOptions options) : IDisposable
{
    /// <summary>Creates a client without authentication, for a URL such as <c>http://localhost:8081</c>.</summary>
    public SchemaRegistryClient(string url)
        : this(new SchemaRegistryClientOptions { Url = url }) { }

    internal RegistryTransport Transport { get; } = new(options ?? throw new ArgumentNullException(nameof(options)));

    /// <summary>Adds a schema to a subject unless the subject has it, and returns the schema id.</summary>
    public Task<int> RegisterAsync(
        string subject,
        SchemaDefinition schema,
        bool normalize = false,
        CancellationToken ct = default
    ) =>
        Transport.SendAsync(
            HttpMethod.Post,
            $"{PathOf(subject)}/versions{QueryOf(normalize)}",
            ToJson(schema),
            static json => json.GetProperty("id").GetInt32(),
            ct
        );

    /// <summary>Returns the version of a subject that has this schema.</summary>
    public Task<RegisteredSchema> LookUpAsync(
        string subject,
        SchemaDefinition schema,
        bool normalize = false,
        CancellationToken ct = default
    ) => Transport.SendAsync(HttpMethod.Post, PathOf(subject) + QueryOf(normalize), ToJson(schema), ReadVersion, ct);

    /// <summary>Returns the schema with an id.</summary>
    public Task<SchemaDefinition> GetSchemaAsync(int id, CancellationToken ct = default) =>
        Transport.SendAsync(HttpMethod.Get, $"schemas/ids/{id}", null, ReadSchema, ct);

    /// <summary>Returns a version of a subject, by default the latest.</summary>
    public Task<RegisteredSchema> GetVersionAsync(
        string subject,
        int? version = null,
        CancellationToken ct = default
    ) =>
        Transport.SendAsync(
            HttpMethod.Get,
            $"{PathOf(subject)}/versions/{(object?)version ?? "latest"}",
            null,
            ReadVersion,
            ct
        );

    /// <summary>
    /// Returns the reasons that the subject would reject a schema; empty if the schema is compatible.
    /// </summary>
    public Task<IReadOnlyList<string>> CheckCompatibilityAsync(
        string subject,
        SchemaDefinition schema,
        CancellationToken ct = default
    ) => FindIncompatibilitiesAsync(subject, schema, normalize: false, ct);

    /// <inheritdoc/>
    public void Dispose() => Transport.Dispose();

    internal static string PathOf(string subject)
    {
        ArgumentException.ThrowIfNullOrEmpty(subject);
        return "subjects/" + Uri.EscapeDataString(subject);
    }

    internal static RegisteredSchema ReadVersion(JsonElement json) =>
        new(json.GetProperty("id").GetInt32(), json.GetProperty("version").GetInt32(), ReadSchema(json));

    /// <inheritdoc cref="CheckCompatibilityAsync"/>
    internal Task<IReadOnlyList<string>> FindIncompatibilitiesAsync(
        string subject,
        SchemaDefinition schema,
        bool normalize,
        CancellationToken ct
    ) =>
        Transport.SendAsync<IReadOnlyList<string>>(
            HttpMethod.Post,
            $"compatibility/{PathOf(subject)}/versions?verbose=true{(normalize ? "&normalize=true" : "")}",
            ToJson(schema),
            static json =>
                json.GetProperty("is_compatible").GetBoolean()
                    ? []
                    :
                    [
                        .. Items(json, "messages")
                            .Select(static each => each.ToString())
                            .DefaultIfEmpty("The schema is incompatible."),
                    ],
            ct
        );

    /// <summary>Returns the schema that a record names. A Protobuf schema is a serialized file descriptor.</summary>
    /// <exception cref="InvalidDataException">The schema has another format.</exception>
    internal async Task<SchemaDefinition> GetSchemaAsync(SchemaId id, SchemaFormat format)
    {
        var schema = await GetAsync(id.Path + (format == SchemaFormat.Protobuf ? "?format=serialized" : ""), ReadSchema)
            .ConfigureAwait(false);
        return schema.Format == format
            ? schema
            : throw new InvalidDataException($"Schema {id} has the format {schema.Format}, not {format}.");
    }

    /// <summary>Returns the texts of a schema and its references, each after the texts that it references.</summary>
    internal async Task<List<string>> GetTextsAsync(SchemaDefinition root)
    {
        var (texts, seen) = (new List<string>(), new HashSet<string>());
        await AddAsync(root).ConfigureAwait(false);
        return texts;

        async Task AddAsync(SchemaDefinition schema)
        {
            var paths = schema.References.Select(static each =>
                $"{PathOf(each.Subject)}/versions/{each.Version}?deleted=true"
            );
            foreach (var path in paths.Where(seen.Add))
                await AddAsync(await GetAsync(path, ReadSchema).ConfigureAwait(false)).ConfigureAwait(false);
            texts.Add(schema.Text);
        }
    }

    /// <summary>Returns a subject's versions, the latest first; none if the subject does not exist.</summary>
    internal async Task<int[]> GetVersionsAsync(string subject)
    {
        try
        {
            return await GetAsync<int[]>($"{PathOf(subject)}/versions", static json =>
                    [.. json.EnumerateArray().Select(static each => each.GetInt32()).OrderDescending()]
                )
                .ConfigureAwait(false);
        }
        catch (SchemaRegistryException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return [];
        }
    }

    private Task<T> GetAsync<T>(string path, Func<JsonElement, T> read) =>
        Transport.SendAsync(HttpMethod.Get, path, null, read, CancellationToken.None);

    private static string QueryOf(bool normalize) => normalize ? "?normalize=true" : "";

    private static JsonElement[] Items(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out var list) && list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray()]
            : [];

    private static SchemaDefinition ReadSchema(JsonElement json) =>
        new(
            json.TryGetProperty("schemaType", out var type) && type.GetString() is { } name
                ? Enum.Parse<SchemaFormat>(name, ignoreCase: true)
                : SchemaFormat.Avro,
            json.GetProperty("schema").ToString()
        )
        {
            References =
            [
                .. Items(json, "references")
                    .Select(static each => new SchemaReference(
                        each.GetProperty("name").ToString(),
                        each.GetProperty("subject").ToString(),
                        each.GetProperty("version").GetInt32()
                    )),
            ],
        };

    private static JsonObject ToJson(SchemaDefinition schema)
    {
        ArgumentNullException.ThrowIfNull(schema);
        var json = new JsonObject
        {
            ["schemaType"] = schema.Format.ToString().ToUpperInvariant(),
            ["schema"] = schema.Text,
        };
        if (schema.References.Count > 0)
            json["references"] = new JsonArray([
                .. schema.References.Select(static each => new JsonObject
                {
                    ["name"] = each.Name,
                    ["subject"] = each.Subject,
                    ["version"] = each.Version,
                }),
            ]);
        return json;
    }
}

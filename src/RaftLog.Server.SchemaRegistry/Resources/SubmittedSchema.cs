using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Schemas;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>The schema in a request body, parsed and in the form in which it would be stored.</summary>
internal sealed record SubmittedSchema(SchemaBody Body, ParsedSchema Parsed, StoredSchema Stored, bool IsNormalized)
{
    private const int ExtraCharsMax = 64 << 10;

    /// <summary>
    /// The subject's versions with this schema, newest first and including soft-deleted versions. Absent metadata
    /// matches any metadata.
    /// </summary>
    internal IReadOnlyList<SubjectVersion> Matches { get; private init; } = [];

    /// <summary>
    /// The versions that may have been registered from this schema before their messages were reordered, newest first.
    /// Producers keep those ids unless a correct version can replace them.
    /// </summary>
    internal IReadOnlyList<SubjectVersion> ReorderedMatches { get; private init; } = [];

    /// <inheritdoc cref="Registration.IdsWithSameLayout"/>
    internal IReadOnlyList<int> IdsWithSameLayout { get; private init; } = [];

    internal bool IsDescriptor =>
        Parsed.Type == ParsedSchema.ProtobufType && ParsedSchema.IsDescriptor(Body.Schema ?? "");

    internal static Task<SubmittedSchema> ReadAsync(RegistryCall call) =>
        call.Workers.RunAsync(() => Read(call).WithMatches(call), call.Token);

    /// <summary>Sorts the members of objects and drops empty values. Returns null if nothing remains.</summary>
    internal static JsonNode? Prune(JsonElement value)
    {
        try
        {
            return value.ValueKind switch
            {
                JsonValueKind.Undefined or JsonValueKind.Null => null,
                JsonValueKind.Object => new JsonObject(
                    value
                        .EnumerateObject()
                        .Select(static each => KeyValuePair.Create(each.Name, Prune(each.Value)))
                        .Where(static each => each.Value is not null)
                        .OrderBy(static each => each.Key, StringComparer.Ordinal)
                )
                    is { Count: > 0 } members
                    ? members
                    : null,
                JsonValueKind.Array => value.GetArrayLength() > 0
                    ? new JsonArray([.. value.EnumerateArray().Select(Prune)])
                    : null,
                _ => JsonValue.Create(value.ToString()),
            };
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new RegistryException(
                RegistryError.BadRequest,
                "The metadata or rule set has a repeated name or invalid Unicode."
            );
        }
    }

    internal static string? PropertyOf(StoredSchema schema, string? name) =>
        schema.Metadata is not null
        && name is not null
        && JsonNode.Parse(schema.Metadata)?["properties"] is JsonObject properties
            ? properties[name]?.ToString()
            : null;

    /// <exception cref="RegistryException">The references conflict.</exception>
    internal void RequireUnambiguous()
    {
        if (Parsed.Conflict is { } conflict)
            throw new RegistryException(RegistryError.InvalidSchema, $"Invalid schema: {conflict}.");
    }

    private static SubmittedSchema Read(RegistryCall call)
    {
        var body = call.ReadBody(RegistryJson.Default.SchemaBody);
        if (Prune(body.RuleSet) is not null)
            throw new RegistryException(
                RegistryError.InvalidRuleSet,
                "RaftLog does not support rule sets. Remove ruleSet from the request."
            );
        RegistryCall.Reject("schemaTagsToAdd", Prune(body.SchemaTagsToAdd) is not null);
        RegistryCall.Reject("schemaTagsToRemove", Prune(body.SchemaTagsToRemove) is not null);
        RegistryCall.Reject("propagateSchemaTags", body.PropagateSchemaTags == true);
        var settings = call.Image.EffectiveSettings(call.Subject);
        var isImport = settings.Mode == SubjectSettings.Import || call.Mirror is not null;
        var normalizes = call.Flag("normalize") || (settings.Normalize == true && !isImport);
        var type = string.IsNullOrEmpty(body.SchemaType) ? ParsedSchema.AvroType : body.SchemaType;
        var metadata = Prune(body.Metadata)?.ToJsonString();
        var references = ResolveReferences(call, body.References ?? [], withDeleted: isImport || call.WithDeleted);
        if (
            metadata is [not '{', ..]
            || (metadata?.Length ?? 0) + references.Sum(static each => each.Name.Length + each.Subject.Length)
                > ExtraCharsMax
        )
            throw new SchemaException(
                $"the metadata must be an object, and may have {ExtraCharsMax} characters together with the references"
            );
        var sorted = references.OrderBy(static each => each.Name, StringComparer.Ordinal).ToList();
        references = normalizes ? sorted : references;
        var resolved = call.Workers.ParseAll(call, references);
        var parsed = SchemaParser.Parse(
            type,
            body.Schema ?? throw new SchemaException("the request has no \"schema\" field"),
            resolved
        );
        if (normalizes)
            parsed.ValidateStrictly();

        // Every later request reads the stored text, so it must parse too. A JSON Schema is only copied.
        var (normalized, layout) = (parsed.Print(SchemaForm.NormalizedIdentity), LayoutOf(parsed));
        var text = ParsedSchema.RequireSize(parsed.Print(normalizes ? SchemaForm.Normalized : SchemaForm.Canonical));
        parsed =
            text == body.Schema || (type == ParsedSchema.JsonType && !normalizes)
                ? parsed
                : SchemaParser.Parse(type, text, resolved);
        Invariant.Check(LayoutOf(parsed) == layout);
        var suffix = string.Concat(sorted.Select(static each => $"\0{each.Name}\0{each.Subject}\0{each.Version}"));
        var fingerprint = Hash($"{type}\0{parsed.Print(SchemaForm.Identity)}{suffix}");

        // After a permanent deletion, a reference's subject and version can name another schema.
        var referenced = string.Concat(
            sorted.Select(each => call.Image.SchemaOf(new(each.Subject, each.Version)).Uuid)
        );
        var uuid =
            isImport && Guid.TryParse(body.Guid, out var imported) && imported != Guid.Empty
                ? imported
                : Hash($"{fingerprint}{metadata}{layout}{referenced}");
        return new(
            body,
            parsed,
            new(type, text, references, uuid, fingerprint, Hash($"{type}\0{normalized}{suffix}"), metadata, layout),
            normalizes
        );
    }

    private static Guid? LayoutOf(ParsedSchema schema) =>
        schema.Layout is var (order, entries) ? Hash($"{order}\0{entries}") : null;

    private static Guid Hash(string text) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true);

    private static List<StoredReference> ResolveReferences(
        RegistryCall call,
        List<ReferenceBody?> requested,
        bool withDeleted
    )
    {
        if (requested.Count > SchemaLimits.ReferencesMax)
            throw new SchemaException(
                $"the schema has {requested.Count} references, and the limit is {SchemaLimits.ReferencesMax}"
            );
        var references = requested.Select(each => Resolve(call, each, withDeleted)).Distinct().ToList();

        // Check the limits before parsing, which would otherwise hold all referenced schemas in memory.
        var (seen, pending, chars) = (new HashSet<SubjectVersion>(), new Stack<StoredReference>(references), 0);
        while (pending.TryPop(out var next))
        {
            if (!seen.Add(new(next.Subject, next.Version)))
                continue;
            var schema = call.Image.SchemaOf(new(next.Subject, next.Version));
            if ((chars += schema.Text.Length) > SchemaLimits.TotalCharsMax || seen.Count > SchemaLimits.ReferencesMax)
                throw new SchemaException(
                    $"the direct and indirect references exceed {SchemaLimits.ReferencesMax} schemas or {SchemaLimits.TotalCharsMax} characters"
                );
            foreach (var reference in schema.References)
                pending.Push(reference);
        }

        return
            references.CountBy(static each => each.Name).FirstOrDefault(static each => each.Value > 1).Key
                is { } repeated
            ? throw new SchemaException($"two references have the name '{repeated}'")
            : references;
    }

    private static StoredReference Resolve(RegistryCall call, ReferenceBody? reference, bool withDeleted)
    {
        if (reference is not { Subject: { } subject, Version: { } version })
            throw new SchemaException("a reference needs a name, a subject and a version");
        var name = RegistryCall.RequireName(reference.Name, "name of a reference", RegistryError.InvalidSchema);
        var key = new SubjectVersion(RegistryCall.SubjectOf(subject), version);
        call.Access.Require(AclOperation.Read, key.Subject);
        try
        {
            return new(name, key.Subject, call.Image.RequireVersion(key, withDeleted).Version);
        }
        catch (RegistryException)
        {
            throw new SchemaException($"the reference '{name}' needs {key}, which is not found; register it first");
        }
    }

    private SubmittedSchema WithMatches(RegistryCall call)
    {
        var image = call.Image;
        var similar = image
            .VersionsOf(call.Subject, withDeleted: true)
            .Reverse()
            .Where(key =>
                image.Schemas.GetValueOrDefault(image.IdOf(key)) is { } other
                && (
                    IsNormalized
                        ? other.NormalizedFingerprint == Stored.NormalizedFingerprint
                        : other.Fingerprint == Stored.Fingerprint
                )
                && (Stored.Metadata is null || Stored.Metadata == other.Metadata)
            )
            .ToList();
        return this with
        {
            Matches = similar.FindAll(key => HasSameLayout(image.SchemaOf(key))),
            ReorderedMatches = similar.FindAll(key => image.SchemaOf(key).Layout is null),
            IdsWithSameLayout =
            [
                .. image.IdsOf(Stored).Where(id => image.Schemas[id] is { Layout: null } other && HasSameLayout(other)),
            ],
        };

        bool HasSameLayout(StoredSchema other) =>
            other.Layout == Stored.Layout
            || (other.Layout is null && call.Workers.Parse(call, other).Layout == Parsed.Layout);
    }
}

using System.Text.Json.Nodes;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>Applies a subject's compatibility level.</summary>
internal static class CompatibilityChecks
{
    internal static readonly string[] Levels =
    [
        "NONE",
        "BACKWARD",
        "BACKWARD_TRANSITIVE",
        "FORWARD",
        "FORWARD_TRANSITIVE",
        "FULL",
        "FULL_TRANSITIVE",
    ];

    internal static Task<RegistryResponse> CheckSubjectAsync(RegistryCall call) =>
        CheckAsync(call, call.Image.VersionsOf(call.Subject));

    /// <summary>Any schema is compatible with the latest version of a subject that does not exist.</summary>
    internal static Task<RegistryResponse> CheckVersionAsync(RegistryCall call) =>
        CheckAsync(
            call,
            call.Version.Version == SchemaImage.Latest
                ? call.Image.VersionsOf(call.Subject).TakeLast(1)
                : [call.Image.RequireVersion(call.Version, withDeleted: false)]
        );

    /// <summary>Returns the reasons for the newest of the versions that the schema is incompatible with.</summary>
    /// <exception cref="RegistryException">The schema's references conflict, at any level.</exception>
    internal static async Task<List<string>> FindAsync(
        RegistryCall call,
        SubmittedSchema schema,
        IEnumerable<SubjectVersion> versions
    )
    {
        schema.RequireUnambiguous();
        var settings = call.Image.EffectiveSettings(call.Subject);
        if (settings.Compatibility is not ({ } level and not "NONE"))
            return [];
        var (direction, isTransitive) = (level.Split('_')[0], level.Contains('_'));
        var earlier = (
            settings.CompatibilityGroup is { Length: > 0 } property
                ? versions.Intersect(GroupOf(call, schema.Stored, property))
                : versions
        ).Reverse();
        foreach (var key in isTransitive ? earlier : earlier.Take(1))
        {
            if (await call.Workers.RunAsync(() => Compare(key), call.Token) is [_, ..] reasons)
                return reasons;
        }

        return [];

        List<string> Compare(SubjectVersion key)
        {
            var old = call.Workers.Parse(call, key);
            var backward = direction == "FORWARD" ? [] : schema.Parsed.FindIncompatibilities(old);
            var forward = direction == "BACKWARD" ? [] : old.FindIncompatibilities(schema.Parsed);
            return
            [
                .. backward.Select(each =>
                    $"{level}: the new schema (reader) cannot read version {key.Version} (writer) at {each}."
                ),
                .. forward.Select(each =>
                    $"{level}: version {key.Version} (reader) cannot read the new schema (writer) at {each}."
                ),
            ];
        }
    }

    /// <summary>
    /// Lists the versions in a schema's compatibility group. A schema without metadata continues the group of the
    /// version before it, as in Confluent's registry, where it inherits that version's metadata.
    /// </summary>
    private static IEnumerable<SubjectVersion> GroupOf(RegistryCall call, StoredSchema schema, string property)
    {
        List<(SubjectVersion Key, string? Group)> versions = [];
        string? latest = null;
        foreach (var key in call.Image.VersionsOf(call.Subject))
            versions.Add((key, latest = Next(call.Image.SchemaOf(key))));
        var group = Next(schema);
        return versions.Where(each => each.Group == group).Select(static each => each.Key);

        string? Next(StoredSchema next) => next.Metadata is null ? latest : SubmittedSchema.PropertyOf(next, property);
    }

    private static async Task<RegistryResponse> CheckAsync(RegistryCall call, IEnumerable<SubjectVersion> versions)
    {
        var reasons = await FindAsync(call, await SubmittedSchema.ReadAsync(call), versions);
        var json = new JsonObject { ["is_compatible"] = reasons.Count == 0 };
        if (call.Flag("verbose"))
            json["messages"] = new JsonArray([.. reasons]);
        return RegistryResponse.Of(json);
    }
}

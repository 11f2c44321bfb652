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
                ? versions.Intersect(new CompatibilityGroups(call.Image, call.Subject, property).With(schema.Stored))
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

    private static async Task<RegistryResponse> CheckAsync(RegistryCall call, IEnumerable<SubjectVersion> versions)
    {
        var reasons = await FindAsync(call, await SubmittedSchema.ReadAsync(call), versions);
        var json = new JsonObject { ["is_compatible"] = reasons.Count == 0 };
        if (call.Flag("verbose"))
            json["messages"] = new JsonArray([.. reasons]);
        return RegistryResponse.Of(json);
    }
}

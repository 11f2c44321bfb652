using System.Text.Json.Nodes;
using RaftLog.Protocol;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>Registers and deletes versions, and reserves ids.</summary>
internal static class SubjectChanges
{
    internal static async Task<RegistryResponse> RegisterAsync(RegistryCall call)
    {
        // Repeats only when another change to this subject or to a reference was committed first.
        for (; ; call.Image = await call.Store.ReadAsync())
        {
            var schema = await SubmittedSchema.ReadAsync(call);
            var (id, version) = (
                schema.Body.Id > 0 ? schema.Body.Id : null,
                schema.Body.Version > 0 ? schema.Body.Version : null
            );
            var existing = call.Visible(
                    [.. schema.Matches, .. await FindIrreplaceableAsync(call, schema)],
                    withDeleted: false
                )
                .FirstOrDefault(key =>
                    (id is null || id == call.Image.IdOf(key)) && (version is null || version == key.Version)
                );
            if (existing.Version > 0)
                return await RegisteredAsync(call, schema, existing);
            call.RequireNotMirrored();

            // All subjects share the ids, so choosing an id needs more than access to one subject.
            if (SchemaDecisions.RequireWritable(call.Image, call.Subject) == SubjectSettings.Import)
                call.Access.Require(AclOperation.AlterConfigs, "");
            else if (
                await CompatibilityChecks.FindAsync(call, schema, call.Image.VersionsOf(call.Subject))
                is [_, ..] reasons
            )
                throw new RegistryException(
                    RegistryError.IncompatibleSchema,
                    $"Schema being registered is incompatible with an earlier schema for subject \"{call.Subject}\". {string.Join(' ', reasons)}"
                );
            var registration = new Registration(
                call.Subject,
                schema.Stored,
                call.Image,
                id,
                version,
                call.History,
                call.NowMs
            )
            {
                IdsWithSameLayout = schema.IdsWithSameLayout,
                RecentIds = call.RecentIds?.All ?? [],
            };
            if (await call.Store.DecideAsync(image => SchemaDecisions.Register(image, registration)) is not { } added)
                continue;
            var assigned = added.Image.IdOf(added.Key);
            if (id is null && !call.Image.Schemas.ContainsKey(assigned) && call.RecentIds is { } recent)
                await recent.AddAsync(registration.AssignedAs(assigned));
            (call.Image, call.Change) = (added.Image, $"version {added.Key.Version} with id {assigned}");
            call.Workers.Cache(schema.Stored, schema.Parsed);
            return await RegisteredAsync(call, schema, added.Key);
        }
    }

    internal static async Task<RegistryResponse> ReserveIdsAsync(RegistryCall call)
    {
        var id = call.ReadBody(RegistryJson.Default.SchemaBody).Id
            ?? throw new RegistryException(RegistryError.BadRequest, "The request needs an \"id\".");
        var highest = await call.Store.DecideAsync(image => SchemaDecisions.ReserveIds(image, id));
        call.Change = $"ids up to {highest}";
        return RegistryResponse.Of(new JsonObject { ["maxId"] = highest });
    }

    internal static async Task<RegistryResponse> DeleteAsync(RegistryCall call)
    {
        var versions = await DeleteAsync(call, (image, isPermanent) =>
            SchemaDecisions.DeleteSubject(image, call.Subject, isPermanent)
        );
        return RegistryResponse.Of(new JsonArray([.. versions]));
    }

    internal static async Task<RegistryResponse> DeleteVersionAsync(RegistryCall call)
    {
        var versions = await DeleteAsync(call, (image, isPermanent) =>
        {
            var decision = SchemaDecisions.DeleteVersion(image, call.Version, isPermanent);
            if (image.EffectiveSettings(call.Subject).CompatibilityGroup is { Length: > 0 } property)
                new CompatibilityGroups(image, call.Subject, property).RequireDeletable(
                    new(call.Subject, decision.Result[0])
                );
            return decision;
        });
        return RegistryResponse.Of(versions[0]);
    }

    /// <summary>
    /// Returns the reordered matches, unless the latest version is one and can get a correct successor. An unchanged
    /// producer must not be rejected, and must not make an old schema the latest version.
    /// </summary>
    private static async Task<IReadOnlyList<SubjectVersion>> FindIrreplaceableAsync(
        RegistryCall call,
        SubmittedSchema schema
    )
    {
        var (mode, versions) = (call.Image.EffectiveSettings(call.Subject).Mode, call.Image.VersionsOf(call.Subject));
        if (mode == SubjectSettings.Import || call.Visible(schema.Matches, withDeleted: false).Any())
            return [];
        var canBeReplaced =
            mode == SubjectSettings.ReadWrite
            && schema.Parsed.Conflict is null
            && schema.ReorderedMatches.Contains(versions.LastOrDefault())
            && await CompatibilityChecks.FindAsync(call, schema, versions) is [];
        return canBeReplaced ? [] : schema.ReorderedMatches;
    }

    /// <summary>
    /// Older clients expect only the id. Clients that send metadata or accept unknown properties get the whole version.
    /// Python's client caches the returned schema as if it were its own, so a descriptor is returned as a descriptor.
    /// </summary>
    private static async Task<RegistryResponse> RegisteredAsync(
        RegistryCall call,
        SubmittedSchema schema,
        SubjectVersion key
    ) =>
        RegistryResponse.Of(
            call.AcceptsUnknownProperties || schema.Stored.Metadata is not null
                ? SchemaViews.Of(
                    call.Image,
                    key,
                    await SchemaViews.TextAsync(call, key, schema.IsDescriptor ? "serialized" : "")
                )
                : new JsonObject { ["id"] = call.Image.IdOf(key) }
        );

    private static async Task<int[]> DeleteAsync(
        RegistryCall call,
        Func<SchemaImage, bool, SchemaDecision<int[]>> decide
    )
    {
        call.RequireNotMirrored();
        var isPermanent = call.Flag("permanent");
        var versions = await call.Store.DecideAsync(image => decide(image, isPermanent));
        call.Change = $"{(isPermanent ? "permanently deleted" : "soft-deleted")} versions {string.Join(',', versions)}";
        return versions;
    }
}

using System.Text.Json.Nodes;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>
/// The routes by which the controller stores the schemas of a mirror's source. No client can reach them.
/// </summary>
internal static class MirrorRoutes
{
    private const string Action = "MirrorSchemas";

    internal static RegistryRoute[] All { get; } =
    [
        new("PUT /mirrors/{mirror}/max-id", null, ReserveIdsAsync, Action),
        new("PUT /mirrors/{mirror}/config", null, FollowAsync, Action),
        new("PUT /mirrors/{mirror}/subjects", null, RemoveSubjectsAsync, Action),
        new("PUT /mirrors/{mirror}/subjects/{name}", null, FollowAsync, Action),
        new("PUT /mirrors/{mirror}/subjects/{name}/versions", null, CopyAsync, Action),
        // Without an action, this route does not create the registry's topic.
        new("POST /mirrors/{mirror}/subjects/{name}/versions", null, CheckAsync),
    ];

    private static RegistryResponse Done => RegistryResponse.Of(new JsonObject());

    private static async Task<RegistryResponse> ReserveIdsAsync(RegistryCall call)
    {
        var id = call.ReadBody(RegistryJson.Default.SchemaBody).Id ?? 0;
        await call.Store.DecideAsync(image => MirroredSchemas.ReserveIds(image, id));
        return Done;
    }

    private static async Task<RegistryResponse> FollowAsync(RegistryCall call)
    {
        var body = call.ReadBody(RegistryJson.Default.SettingsBody);
        var config = SettingsResource.ReadConfig(body);
        if (!call.HasMoved(call.Subject))
            await call.Store.DecideAsync(image =>
                Guard(
                    call,
                    image,
                    MirroredSchemas.Follow(image, call.Subject, config, body.Versions ?? [], call.Mirror ?? "")
                )
            );
        return Done;
    }

    private static async Task<RegistryResponse> RemoveSubjectsAsync(RegistryCall call)
    {
        var listed = call.ReadBody(RegistryJson.Default.SettingsBody).Subjects?.ToHashSet() ?? [];
        await call.Store.DecideAsync(image =>
            Guard(
                call,
                image,
                MirroredSchemas.RemoveSubjects(
                    image,
                    each => !listed.Contains(each) && !call.HasMoved(each),
                    call.Mirror ?? ""
                )
            )
        );
        return Done;
    }

    private static SchemaDecision<bool> Guard(RegistryCall call, SchemaImage image, SchemaDecision<bool> decision) =>
        call.Flag("keeps") ? MirroredSchemas.RejectRemovals(image, decision) : decision;

    private static async Task<RegistryResponse> CopyAsync(RegistryCall call)
    {
        while (!await call.Store.DecideAsync(await PrepareAsync(call)))
            call.Image = await call.Store.ReadAsync();

        // The controller must not copy a schema that references this version.
        var body = call.ReadBody(RegistryJson.Default.SchemaBody);
        return call.HasMoved(call.Subject) && call.Image.Find(new(call.Subject, body.Version ?? 0))?.Id != body.Id
            ? throw new RegistryException(RegistryError.IncompatibleSchema, "The subject has moved to this cluster.")
            : Done;
    }

    /// <summary>Fails if the version conflicts with this registry or would replace one. Stores nothing.</summary>
    private static async Task<RegistryResponse> CheckAsync(RegistryCall call)
    {
        (await PrepareAsync(call))(call.Image);
        var body = call.ReadBody(RegistryJson.Default.SchemaBody);
        return
            !call.HasMoved(call.Subject)
            && call.Image.Find(new(call.Subject, body.Version ?? 0)) is { } own
            && own.Id != body.Id
            ? throw new RegistryException(RegistryError.IncompatibleSchema, "The version has another id here.")
            : Done;
    }

    private static async Task<Func<SchemaImage, SchemaDecision<bool>>> PrepareAsync(RegistryCall call)
    {
        var schema = await SubmittedSchema.ReadAsync(call);
        var registration = new Registration(
            call.Subject,
            schema.Stored,
            call.Image,
            schema.Body.Id,
            schema.Body.Version
        )
        {
            IdsWithSameLayout = schema.IdsWithSameLayout,
        };
        return image =>
            call.HasMoved(call.Subject)
                ? MirroredSchemas.CopyId(image, registration)
                : MirroredSchemas.Copy(image, registration, call.Mirror ?? "", call.Flag("isDeleted"));
    }
}

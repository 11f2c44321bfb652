using System.Text.Json.Nodes;
using RaftLog.Protocol;
using RaftLog.Schemas;
using RaftLog.Server.Observability;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>One row of <see cref="RegistryRoutes"/>.</summary>
/// <param name="Template">The method and the path.</param>
/// <param name="Operation">
/// The ACL needed on the subject, or else on the cluster; null if the handler authorizes.
/// </param>
/// <param name="Action">The name in the audit log; null for a route that changes nothing.</param>
internal sealed record RegistryRoute(
    string Template,
    AclOperation? Operation,
    Func<RegistryCall, Task<RegistryResponse>> HandleAsync,
    string? Action = null
)
{
    internal RegistryRoute(string template, AclOperation? operation, Func<RegistryCall, JsonNode> handle)
        : this(template, operation, call => Task.FromResult(RegistryResponse.Of(handle(call)))) { }

    internal string Method { get; } = Template.Split(' ')[0];

    internal string[] Segments { get; } = Template.Split('/', StringSplitOptions.RemoveEmptyEntries)[1..];

    internal async Task<RegistryResponse> RunAsync(RegistryCall call)
    {
        if (Operation is { } operation)
            call.Access.Require(operation, call.Subject);
        try
        {
            var response = await HandleAsync(call);
            if (Action is not null && call.Change is not null)
                call.Access.Audit(Action, call.Subject, call.Change, ErrorCode.None);
            return response;
        }
        catch (RegistryException e)
            when (Action is not null && e.Error is not (RegistryError.Unavailable or RegistryError.Forbidden))
        {
            call.Access.Audit(
                Action,
                call.Subject,
                $"error {(int)e.Error}",
                e.Error == RegistryError.TimedOut ? ErrorCode.RequestTimedOut : ErrorCode.InvalidRequest
            );
            throw;
        }
    }
}

/// <summary>
/// The routes of Confluent's REST API. <c>{subject}</c> follows an alias, and <c>{name}</c> does not.
/// </summary>
internal static class RegistryRoutes
{
    private static readonly RegistryRoute[] All =
    [
        new("GET /", null, static _ => new JsonObject()),
        new("GET /contexts", null, static _ => new JsonArray(".")),
        new("GET /v1/metadata/id", null, static call => new JsonObject
        {
            ["scope"] = new JsonObject
            {
                ["path"] = new JsonArray(),
                ["clusters"] = new JsonObject
                {
                    ["kafka-cluster"] = call.ClusterId,
                    ["schema-registry-cluster"] = "schema-registry",
                },
            },
            ["history"] = $"{call.TopicId:N}{call.History}",
            ["versionCount"] = call.Image.Subjects.Values.Sum(static versions => versions.Count),
            ["sourceCluster"] = call.SourceClusterId,
        }),
        new("GET /v1/metadata/version", null, static _ => new JsonObject
        {
            ["version"] = BuildIdentity.Version,
            ["commitId"] = BuildIdentity.Commit,
        }),
        new("GET /schemas", null, SchemaReads.List),
        new("GET /schemas/types", null, static _ => new JsonArray(
            ParsedSchema.JsonType,
            ParsedSchema.ProtobufType,
            ParsedSchema.AvroType
        )),
        new("GET /schemas/ids/{id}", null, SchemaReads.GetAsync),
        new("GET /schemas/ids/{id}/schema", null, SchemaReads.GetTextAsync),
        new("GET /schemas/ids/{id}/subjects", null, SchemaReads.ListSubjects),
        new("GET /schemas/ids/{id}/versions", null, SchemaReads.ListVersions),
        new("GET /schemas/guids/{id}", null, SchemaReads.GetAsync),
        new("GET /schemas/guids/{id}/ids", null, SchemaReads.ListIds),
        new("GET /subjects", null, SubjectReads.List),
        new("POST /subjects/{subject}", Read, SubjectReads.LookUpAsync),
        new("GET /subjects/{subject}/metadata", Read, SubjectReads.FindByMetadataAsync),
        new("GET /subjects/{subject}/versions", Read, SubjectReads.ListVersions),
        new("GET /subjects/{subject}/versions/{version}", Read, SubjectReads.GetAsync),
        new("GET /subjects/{subject}/versions/{version}/schema", Read, SubjectReads.GetTextAsync),
        new("GET /subjects/{subject}/versions/{version}/referencedby", Read, SubjectReads.ListReferrers),
        new("POST /subjects/{subject}/versions", Write, SubjectChanges.RegisterAsync, "RegisterSchema"),
        new("DELETE /subjects/{name}", Delete, SubjectChanges.DeleteAsync, "DeleteSubject"),
        new(
            "DELETE /subjects/{name}/versions/{version}",
            Delete,
            SubjectChanges.DeleteVersionAsync,
            "DeleteSchemaVersion"
        ),
        new("POST /compatibility/subjects/{subject}/versions", Read, CompatibilityChecks.CheckSubjectAsync),
        new("POST /compatibility/subjects/{subject}/versions/{version}", Read, CompatibilityChecks.CheckVersionAsync),
        .. SettingsRoutes("", null),
        // The default context is the only context, so its settings are the global settings.
        .. SettingsRoutes("/:.:", null),
        .. SettingsRoutes("/{name}", DescribeConfigs),
        // RaftLog's own route, for schema id validation and the console.
        new("GET /subjects/{subject}/ids", Read, SubjectReads.ListIds),
        // RaftLog's own route, for imports.
        new("PUT /schemas/max-id", AlterConfigs, SubjectChanges.ReserveIdsAsync, "ReserveSchemaIds"),
    ];

    /// <summary>Returns the route and the values of its path parameters.</summary>
    internal static (RegistryRoute Route, Dictionary<string, string> Values) Match(RegistryRequest request)
    {
        var (path, segments) = (request.Path, SegmentsOf(request.Target));
        var routes = RoutesOf(request.Sender is null ? [.. All, .. MirrorRoutes.All] : All, segments);
        if (routes.Length == 0)
            throw new RegistryException(
                RegistryError.UnknownRoute,
                $"HTTP 404 Not Found: the schema registry has no route {path}."
            );
        var found = Array.Find(routes, route => route.Method == request.Method)
            ?? throw new RegistryException(
                RegistryError.MethodNotAllowed,
                $"HTTP 405 Method Not Allowed: {path} supports {string.Join(" and ", routes.Select(static route => route.Method).Distinct())}."
            );
        return (found, found.Segments.Zip(segments).ToDictionary());
    }

    internal static string LabelOf(string method, string target) =>
        Array.Find(RoutesOf(All, SegmentsOf(target)), route => route.Method == method)?.Template ?? "unknown";

    private static string[] SegmentsOf(string target) =>
        target.Split('?', 2)[0].Trim('/') is { Length: > 0 } path
            ? Array.ConvertAll(path.Split('/'), Uri.UnescapeDataString)
            : [];

    private static RegistryRoute[] RoutesOf(RegistryRoute[] routes, string[] segments) =>
        Array.FindAll(routes, route =>
            route.Segments.Length == segments.Length
            && route.Segments.Zip(segments).All(static each => each.First[0] == '{' || each.First == each.Second)
        );

    private static RegistryRoute[] SettingsRoutes(string suffix, AclOperation? reading) =>
        [
            new($"GET /config{suffix}", reading, SettingsResource.GetConfig),
            new($"PUT /config{suffix}", AlterConfigs, SettingsResource.SetConfigAsync, "AlterSchemaConfig"),
            new($"DELETE /config{suffix}", AlterConfigs, SettingsResource.DeleteConfigAsync, "AlterSchemaConfig"),
            new($"GET /mode{suffix}", reading, SettingsResource.GetMode),
            new($"PUT /mode{suffix}", AlterConfigs, SettingsResource.SetModeAsync, "AlterSchemaMode"),
            new($"DELETE /mode{suffix}", AlterConfigs, SettingsResource.DeleteModeAsync, "AlterSchemaMode"),
        ];
}

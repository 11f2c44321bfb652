using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Uses the schema registry on behalf of the caller, because the console cannot reach the registry's port.
/// </summary>
internal static class SchemaResource
{
    private static readonly ApiParameter Sort = Paging.SortBy();
    private static readonly ApiParameter Version = ApiParameter.Integer(
        "version",
        "The version. Default: the latest.",
        1,
        int.MaxValue
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "subjects",
                "listSubjects",
                "Lists the subjects of the schema registry",
                json.PageSubjectDetail,
                ListAsync,
                Paging.Search,
                Sort,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Get(
                "subjects/{subject}",
                "getSubject",
                "Gets a subject's versions and compatibility level",
                json.SubjectDetail,
                static async request =>
                    await DescribeAsync(request, request.Name) ?? throw NotFound($"subject '{request.Name}'")
            ),
            ApiRoute.Get(
                "subjects/{subject}/schema",
                "getSchema",
                "Gets the schema of a subject's version",
                json.SchemaText,
                GetSchemaAsync,
                Version
            ),
            ApiRoute.Post(
                "subjects/{subject}/versions",
                "registerSchema",
                "Registers a schema, or checks its compatibility",
                json.NewSchema,
                json.SchemaReceipt,
                RegisterAsync
            ),
        ];

    /// <summary>Sends a GET to the registry. Returns null if the resource does not exist.</summary>
    /// <exception cref="ApiException">The registry is unavailable, or rejects the request.</exception>
    internal static async Task<JsonElement?> GetAsync(ApiRequest request, string path, CancellationToken token)
    {
        var response = await request.Services.Schemas.SendAsync(
            new(HttpMethods.Get, "/" + path, RegistrySender.Of(request.Caller.Client)),
            token
        );
        return response.Status == StatusCodes.Status404NotFound
            ? null
            : JsonOf(response, "The schema registry cannot be read");
    }

    internal static ApiException NotFound(string what) =>
        ApiException.NotFound(ErrorCode.ResourceNotFound, $"The schema registry has no {what}.");

    private static JsonElement JsonOf(RegistryResponse response, string failure) =>
        response.Status == StatusCodes.Status200OK
            ? response.Json
            : throw ApiException.Of(
                response.Status switch
                {
                    StatusCodes.Status403Forbidden => ErrorCode.TopicAuthorizationFailed,
                    < StatusCodes.Status500InternalServerError => ErrorCode.InvalidRequest,
                    _ => ErrorCode.CoordinatorNotAvailable,
                },
                failure,
                response.Json.GetProperty("message").GetString()
            );

    private static async Task<SchemaReceipt> RegisterAsync(ApiRequest request, NewSchema schema)
    {
        var path = $"/subjects/{Uri.EscapeDataString(request.Name)}/versions";
        var body = JsonSerializer.SerializeToNode(schema, ApiJson.Default.NewSchema)?.AsObject() ?? [];
        body.Remove("dryRun");
        var response = await request.Services.Schemas.SendAsync(
            new(
                HttpMethods.Post,
                schema.DryRun ? $"/compatibility{path}?verbose=true" : path,
                RegistrySender.Of(request.Caller.Client),
                Encoding.UTF8.GetBytes(body.ToJsonString())
            ),
            request.Aborted
        );
        var json = JsonOf(response, schema.DryRun ? "The schema cannot be checked" : "The registration failed");
        return schema.DryRun
            ? new(null, [.. json.GetProperty("messages").EnumerateArray().Select(static each => each.ToString())])
            : new(json.GetProperty("id").GetInt32(), []);
    }

    private static async Task<Page<SubjectDetail>> ListAsync(ApiRequest request)
    {
        var search = request.Text(Paging.Search);
        var names = (await GetAsync(request, "subjects", request.Aborted))
            ?.EnumerateArray()
            .Select(static name => name.ToString())
            .Where(name => Paging.MatchesSearch(search, name))
            .ToList()
            ?? [];
        var page = request
            .PagingBy(request.Text(Sort) ?? Paging.ByName)
            .PageOf(names, static name => new(0, name), names.Count, []);
        List<SubjectDetail> subjects = [];
        foreach (var chunk in page.Items.Chunk(16))
            subjects.AddRange(
                (await Task.WhenAll(chunk.Select(name => DescribeAsync(request, name)))).OfType<SubjectDetail>()
            );
        return new(subjects, page.Total, page.NextPageToken, []);
    }

    private static async Task<SubjectDetail?> DescribeAsync(ApiRequest request, string name)
    {
        var escaped = Uri.EscapeDataString(name);
        if (
            (await GetAsync(request, $"subjects/{escaped}/ids", request.Aborted))?.EnumerateArray().ToList()
                is not [.., var latest] versions
            || await GetAsync(request, $"config/{escaped}?defaultToGlobal=true", request.Aborted) is not { } config
        )
            return null;
        return new(
            name,
            latest.GetProperty("schemaType").ToString(),
            config.GetProperty("compatibilityLevel").ToString(),
            versions.ConvertAll(static each => new SchemaVersion(
                each.GetProperty("version").GetInt32(),
                each.GetProperty("id").GetInt32()
            ))
        );
    }

    private static async Task<SchemaText> GetSchemaAsync(ApiRequest request)
    {
        var version = request.Text(Version) ?? "latest";
        return (
            await GetAsync(
                request,
                $"subjects/{Uri.EscapeDataString(request.Name)}/versions/{version}",
                request.Aborted
            )
        )?.Deserialize(ApiJson.Default.SchemaText) ?? throw NotFound($"version {version} of subject '{request.Name}'");
    }
}

using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin.Models;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>A route, as used for dispatch, parameter validation and the OpenAPI document.</summary>
/// <param name="Path">The path relative to <c>/api/v1/</c>. Segments may be parameters: <c>topics/{topic}</c>.</param>
/// <param name="Operation">The OpenAPI operation id.</param>
/// <param name="Summary">The OpenAPI summary.</param>
/// <param name="ResponseType">The JSON type of the response.</param>
/// <param name="HandleAsync">The request handler.</param>
internal sealed record ApiRoute(
    string Path,
    string Operation,
    string Summary,
    JsonTypeInfo ResponseType,
    Func<ApiRequest, Task<object>> HandleAsync
)
{
    /// <summary>The JSON type of the request body, or null for a GET or DELETE route.</summary>
    internal JsonTypeInfo? Body { get; private init; }

    internal IReadOnlyList<ApiParameter> Parameters { get; private init; } = [];

    /// <summary>True if the route returns 201, except for a dry run.</summary>
    internal bool Creates { get; init; }

    internal bool HasETag { get; init; }

    /// <summary>True if the route reads records or backups, and therefore waits for <see cref="BulkLimits"/>.</summary>
    internal bool IsBulk { get; init; }

    internal string Method { get; private init; } = HttpMethods.Get;

    internal static ApiRoute Get<TResponse>(
        string path,
        string operation,
        string summary,
        JsonTypeInfo<TResponse> responseType,
        Func<ApiRequest, Task<TResponse>> handler,
        params ApiParameter[] parameters
    )
        where TResponse : class =>
        new(path, operation, summary, responseType, async request => await handler(request))
        {
            Parameters = parameters,
        };

    internal static ApiRoute Post<TBody, TResponse>(
        string path,
        string operation,
        string summary,
        JsonTypeInfo<TBody> body,
        JsonTypeInfo<TResponse> responseType,
        Func<ApiRequest, TBody, Task<TResponse>> handler
    )
        where TResponse : class =>
        new(path, operation, summary, responseType, async request =>
            await handler(request, await request.ReadBodyAsync(body))
        )
        {
            Method = HttpMethods.Post,
            Body = body,
        };

    /// <summary>A deletion has no body. A cross-site DELETE needs a CORS preflight, which is never granted.</summary>
    internal static ApiRoute Delete(
        string path,
        string operation,
        string summary,
        Func<ApiRequest, Task<ChangeReceipt>> handler,
        params ApiParameter[] parameters
    ) =>
        Get(path, operation, summary, ApiJson.Default.ChangeReceipt, handler, parameters) with
        {
            Method = HttpMethods.Delete,
        };

    /// <summary>Matches a path against this route and extracts the path parameters.</summary>
    internal bool Matches(IReadOnlyList<string> segments, out List<string> pathValues)
    {
        pathValues = [];
        var template = Path.Split('/');
        if (template.Length != segments.Count)
            return false;
        for (var i = 0; i < template.Length; i++)
        {
            if (template[i][0] == '{')
                pathValues.Add(segments[i]);
            else if (template[i] != segments[i])
                return false;
        }

        return true;
    }
}

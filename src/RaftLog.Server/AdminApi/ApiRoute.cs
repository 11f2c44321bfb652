using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace RaftLog.Server.AdminApi;

/// <summary>One row of <see cref="ApiRoutes"/>.</summary>
/// <param name="Path">The path relative to <c>/api/v1/</c>. Segments may be parameters: <c>topics/{topic}</c>.</param>
/// <param name="Operation">The OpenAPI operation id.</param>
/// <param name="Summary">The OpenAPI summary.</param>
/// <param name="Answer">The JSON type of the response.</param>
/// <param name="AnswerAsync">The request handler.</param>
internal sealed record ApiRoute(string Path, string Operation, string Summary, JsonTypeInfo Answer, Func<ApiRequest, Task<object>> AnswerAsync)
{
    /// <summary>The JSON type of the request body, or null for a GET route.</summary>
    internal JsonTypeInfo? Body { get; private init; }

    internal IReadOnlyList<ApiParameter> Parameters { get; private init; } = [];

    /// <summary>True if the route returns 201, except for a dry run.</summary>
    internal bool Creates { get; init; }

    /// <summary>True if the response has an ETag.</summary>
    internal bool IsTagged { get; init; }

    /// <summary>True when <see cref="BulkLimits"/> apply.</summary>
    internal bool IsBulk { get; init; }

    internal string Method => Body is null ? HttpMethods.Get : HttpMethods.Post;

    internal static ApiRoute Get<TAnswer>(
        string path, string operation, string summary, JsonTypeInfo<TAnswer> shape, Func<ApiRequest, Task<TAnswer>> answer, params ApiParameter[] parameters)
        where TAnswer : class => new(path, operation, summary, shape, async request => await answer(request)) { Parameters = parameters };

    internal static ApiRoute Post<TBody, TAnswer>(
        string path, string operation, string summary, JsonTypeInfo<TBody> body, JsonTypeInfo<TAnswer> shape, Func<ApiRequest, TBody, Task<TAnswer>> answer)
        where TAnswer : class => new(path, operation, summary, shape, async request => await answer(request, await request.ReadBodyAsync(body))) { Body = body, IsBulk = true };

    /// <summary>Matches a path against this route and extracts the path parameters.</summary>
    internal bool Matches(IReadOnlyList<string> segments, out List<string> names)
    {
        names = [];
        var own = Path.Split('/');
        if (own.Length != segments.Count) return false;
        for (var i = 0; i < own.Length; i++)
        {
            if (own[i][0] == '{') names.Add(segments[i]);
            else if (own[i] != segments[i]) return false;
        }

        return true;
    }
}

using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace RaftLog.Server.AdminApi;

/// <summary>One row of <see cref="ApiRoutes"/>.</summary>
/// <param name="Path">Below <c>/api/v1/</c>. Segments may be names: <c>topics/{topic}</c>.</param>
/// <param name="Operation">Its name in the OpenAPI document.</param>
/// <param name="Summary">What it does.</param>
/// <param name="Answer">The shape of its answer.</param>
/// <param name="AnswerAsync">Makes the answer.</param>
internal sealed record ApiRoute(string Path, string Operation, string Summary, JsonTypeInfo Answer, Func<ApiRequest, Task<object>> AnswerAsync)
{
    /// <summary>The shape of the request's body; null for a route that reads.</summary>
    internal JsonTypeInfo? Body { get; private init; }

    internal IReadOnlyList<ApiParameter> Parameters { get; private init; } = [];

    /// <summary>True when it answers 201 unless it is a dry run.</summary>
    internal bool Creates { get; init; }

    /// <summary>True when the answer has an ETag.</summary>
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

    /// <summary>Whether a path is this route's, and the names in it.</summary>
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

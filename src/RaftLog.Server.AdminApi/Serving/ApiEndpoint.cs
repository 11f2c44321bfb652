using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Serving;

/// <summary>
/// Serves <c>/api/v1</c>: authenticates and routes each request, and writes the response or error. It runs ahead of
/// ASP.NET Core routing, which cannot distinguish the group ids <c>a/b</c> and <c>a%2Fb</c> (ADR 0025).
/// </summary>
internal sealed class ApiEndpoint(ApiAccessControl accessControl, ILogger logger)
{
    private volatile ApiServices? _services;

    internal void Open(ApiServices services) => _services = services;

    /// <summary>
    /// Handles API requests on the thread pool, off the socket thread. Passes other requests to the next middleware.
    /// </summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.StartsWithSegments("/api", StringComparison.Ordinal)
            ? Task.Run(() => ServeAsync(context))
            : next(context);

    private async Task ServeAsync(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        try
        {
            await DispatchAsync(context);
        }
        catch (ApiException problem)
        {
            await WriteProblemAsync(context, problem);
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            // This is the only place that catches a request's unexpected exceptions.
            AdminApiLog.RequestFailed(logger, context.Request.Method, context.Request.Path.ToUriComponent(), e);
            await WriteProblemAsync(
                context,
                ApiException.Of(
                    ErrorCode.UnknownServerError,
                    "The request failed",
                    "this is a bug in RaftLog. See the broker log for details."
                )
            );
        }
    }

    private async Task DispatchAsync(HttpContext context)
    {
        var services = _services
            ?? throw ApiException.Of(
                ErrorCode.BrokerNotAvailable,
                "This broker is starting",
                "retry after it has joined its cluster."
            );
        var (path, matches) = MatchPath(context);
        var method = HttpMethods.IsHead(context.Request.Method) ? HttpMethods.Get : context.Request.Method;
        var (route, pathValues) = matches.Find(match => match.Route.Method == method);

        // Only an authorized caller learns that a route does not exist.
        var caller = await accessControl.AuthorizeAsync(context, services.Callers, route?.Operation);
        if (route is null)
            throw NoRoute(context, path, method, matches.ConvertAll(static match => match.Route.Method));
        services.Security.RestrictAnonymous(caller, route, context);
        var request = new ApiRequest(context, route, pathValues, caller, services);
        request.ValidateQuery();
        if (BulkLimits.AppliesTo(route, context.Request.ContentLength))
            await services.Bulk.RunAsync(() => RespondAsync(context, route, request), context.RequestAborted);
        else
            await RespondAsync(context, route, request);
    }

    private static async Task RespondAsync(HttpContext context, ApiRoute route, ApiRequest request)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(await route.HandleAsync(request), route.ResponseType);
        if (route.HasETag)
        {
            context.Response.Headers.CacheControl = "private, no-cache";
            if (HttpResponseWriter.IsUnchanged(context, SHA256.HashData(body)))
                return;
        }

        await HttpResponseWriter.WriteAsync(context, "application/json; charset=utf-8", body);
    }

    private static (string Path, List<(ApiRoute Route, List<string> Names)> Matches) MatchPath(HttpContext context)
    {
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        var path = target is ['/', ..] ? target.Split('?', 2)[0] : context.Request.Path.ToUriComponent();
        string[] segments = path.StartsWith(AdminContract.ApiPrefix, StringComparison.Ordinal)
            ? [.. path[AdminContract.ApiPrefix.Length..].Split('/').Select(Uri.UnescapeDataString)]
            : [];
        List<(ApiRoute, List<string>)> matches = [];
        foreach (var route in ApiRoutes.All)
        {
            if (route.Matches(segments, out var pathValues))
                matches.Add((route, pathValues));
        }

        return (path, matches);
    }

    private static ApiException NoRoute(HttpContext context, string path, string method, List<string> allowedMethods)
    {
        if (allowedMethods.Count == 0)
            return ApiException.NotFound(
                ErrorCode.InvalidRequest,
                $"There is no route {path}. {AdminContract.OpenApiPath} lists all routes."
            );
        context.Response.Headers.Allow = string.Join(", ", allowedMethods);
        return new ApiException(
            StatusCodes.Status405MethodNotAllowed,
            ErrorCode.InvalidRequest,
            $"{path} supports {string.Join(" and ", allowedMethods)}, not {method}."
        );
    }

    private static Task WriteProblemAsync(HttpContext context, ApiException problem)
    {
        context.Response.StatusCode = problem.Status;
        if (problem.Status == StatusCodes.Status401Unauthorized && context.Response.Headers.WWWAuthenticate.Count == 0)
            context.Response.Headers.WWWAuthenticate = AdminAccess.Challenge;
        if (problem.Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
            context.Response.Headers.RetryAfter = "1";
        var response = new ProblemAnswer(
            "about:blank",
            ReasonPhrases.GetReasonPhrase(problem.Status),
            problem.Status,
            problem.Message,
            problem.Code.ProtocolName()
        );
        return HttpResponseWriter.WriteAsync(
            context,
            "application/problem+json",
            JsonSerializer.SerializeToUtf8Bytes(response, ApiJson.Default.ProblemAnswer)
        );
    }
}

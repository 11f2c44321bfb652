using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>
/// Maps the admin endpoint: <c>/metrics</c>, <c>/healthz</c>, <c>/readyz</c>, <c>/startupz</c>, <c>/restartz</c> and an
/// index at <c>/</c>.
/// </summary>
public static class AdminEndpoints
{
    private const string Index = """
        RaftLog admin endpoint
          /metrics          Prometheus metrics
          /healthz          200 while the process is alive
          /readyz           200 while clients can be served; ?verbose lists the checks
          /startupz         200 once startup is complete
          /restartz         200 while it is safe to restart one broker; otherwise 503 with the reasons

        """;

    private const string Verbose = "verbose";

    private static readonly object Hidden = new();

    /// <summary>Maps the paths for one broker. They serve GET and HEAD from in-memory state.</summary>
    /// <param name="endpoints">The route builder.</param>
    /// <param name="metrics">The metrics exported at <c>/metrics</c>.</param>
    /// <param name="health">The source for the health checks.</param>
    /// <returns><paramref name="endpoints"/>.</returns>
    public static IEndpointRouteBuilder MapAdminEndpoints(
        this IEndpointRouteBuilder endpoints,
        BrokerMetrics metrics,
        IBrokerHealth health
    )
    {
        foreach (var (path, handler) in Routes(metrics, health))
            endpoints.Map(path, handler);
        return endpoints;
    }

    /// <summary>Serves the same paths without ASP.NET Core's routing. Case and a trailing slash are ignored.</summary>
    internal static RequestDelegate CreateHandler(BrokerMetrics metrics, IBrokerHealth health)
    {
        var routes = Routes(metrics, health);
        return context =>
        {
            var path = context.Request.Path.Value ?? "";
            return routes.GetValueOrDefault(path.EndsWith('/') ? path[..^1] : path, RespondNotFound)(context);
        };
    }

    /// <summary>
    /// True for health probe requests. Probes cannot authenticate, so their responses contain only a status and never
    /// topic names.
    /// </summary>
    internal static bool IsProbe(HttpRequest request) =>
        request.Path.Value is "/healthz" or "/startupz" or "/readyz" or "/restartz"
        && !request.Query.ContainsKey(Verbose);

    /// <summary>Omits details from the response, for an unauthenticated client.</summary>
    internal static void HideDetails(HttpContext context) => context.Items[Hidden] = Hidden;

    private static Dictionary<string, RequestDelegate> Routes(BrokerMetrics metrics, IBrokerHealth health) =>
        new(StringComparer.OrdinalIgnoreCase)
        {
            [""] = GetOrHead(context => Respond(context, StatusCodes.Status200OK, Index)),
            ["/healthz"] = GetOrHead(context => Respond(context, StatusCodes.Status200OK, "ok\n")),
            ["/startupz"] = GetOrHead(context => RespondStarted(context, health)),
            ["/readyz"] = GetOrHead(context => RespondReady(context, health)),
            ["/restartz"] = GetOrHead(context => RespondRestart(context, health)),
            ["/metrics"] = new MetricServerMiddleware(RespondNotFound, new() { Registry = metrics.Registry }).Invoke,
        };

    private static RequestDelegate GetOrHead(RequestDelegate handler) =>
        context =>
        {
            if (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method))
                return handler(context);
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.Allow = "GET, HEAD";
            return Task.CompletedTask;
        };

    private static Task RespondNotFound(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }

    private static Task RespondStarted(HttpContext context, IBrokerHealth health) =>
        health.State == BrokerState.Starting
            ? Respond(context, StatusCodes.Status503ServiceUnavailable, "starting\n")
            : Respond(context, StatusCodes.Status200OK, "ok\n");

    private static Task RespondReady(HttpContext context, IBrokerHealth health)
    {
        var state = health.State;
        var checks = health.Checks();
        var isReady = state == BrokerState.Ready && checks.All(c => c.IsPassed || !c.IsRequired);
        var text = new StringBuilder();
        if (context.Request.Query.ContainsKey(Verbose))
        {
            text.Append(state == BrokerState.Ready ? "[+] " : "[-] ")
                .Append("state: ")
                .Append(NameOf(state))
                .Append('\n');
            foreach (var check in checks)
                text.Append(MarkOf(check)).Append(check.Name).Append(": ").Append(check.Detail).Append('\n');
        }

        text.Append(Summary(isReady, state)).Append('\n');
        return Respond(
            context,
            isReady ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            text.ToString()
        );
    }

    private static Task RespondRestart(HttpContext context, IBrokerHealth health)
    {
        const int ReasonsMax = 20;
        var reasons = health.ReasonsAgainstRestart();
        if (reasons.Count == 0)
            return Respond(context, StatusCodes.Status200OK, "ok\n");
        var text = new StringBuilder("not now\n");
        if (context.Items.ContainsKey(Hidden))
            return Respond(context, StatusCodes.Status503ServiceUnavailable, text.ToString());
        foreach (var reason in reasons.Take(ReasonsMax))
            text.Append(reason).Append('\n');
        if (reasons.Count > ReasonsMax)
            text.Append(CultureInfo.InvariantCulture, $"and {reasons.Count - ReasonsMax} more\n");
        return Respond(context, StatusCodes.Status503ServiceUnavailable, text.ToString());
    }

    private static string MarkOf(in HealthCheck check)
    {
        if (check.IsPassed)
            return "[+] ";
        return check.IsRequired ? "[-] " : "[!] ";
    }

    private static string Summary(bool isReady, BrokerState state)
    {
        if (isReady)
            return "ok";
        return state == BrokerState.Ready ? "not ready" : NameOf(state);
    }

    private static string NameOf(BrokerState state) =>
        state switch
        {
            BrokerState.Starting => "starting",
            BrokerState.Ready => "ready",
            BrokerState.Draining => "draining",
            _ => state.ToString(),
        };

    private static Task Respond(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.CacheControl = "no-store";
        if (HttpMethods.IsHead(context.Request.Method))
            return Task.CompletedTask;
        return context.Response.WriteAsync(text, context.RequestAborted);
    }
}

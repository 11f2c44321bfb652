using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>
/// Serves the admin endpoint: <c>/metrics</c>, <c>/healthz</c>, <c>/readyz</c>, <c>/startupz</c>, <c>/restartz</c> and
/// an index at <c>/</c>.
/// </summary>
internal static class AdminEndpoints
{
    private const string Index = """
        RaftLog admin endpoint
          /metrics          Prometheus metrics
          /healthz          200 while the process is alive
          /readyz           200 while clients can be served; ?verbose lists the checks
          /startupz         200 once startup is complete
          /restartz         200 while it is safe to restart this broker; otherwise 503 with the reasons
                            PUT also acquires the restart lease, which one broker at a time holds

        """;

    private const string Verbose = "verbose";

    private static readonly object Hidden = new();
    private static readonly object Authorized = new();

    /// <summary>
    /// Creates the handler of one broker's paths, which serve GET and HEAD; <c>/restartz</c> also PUT. Case and a
    /// trailing slash are ignored.
    /// </summary>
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
        && !request.Query.ContainsKey(Verbose)
        && !HttpMethods.IsPut(request.Method);

    /// <summary>
    /// True if a process on the broker's machine requests the restart lease. It needs no credentials, because a
    /// <c>preStop</c> hook has none. Web pages are excluded, because a browser adds an Origin header to each PUT.
    /// </summary>
    internal static bool IsLocalLeaseRequest(HttpContext context) =>
        HttpMethods.IsPut(context.Request.Method)
        && context.Request.Path.Value == "/restartz"
        && context.Request.Headers.Origin.Count == 0
        && context.Connection.RemoteIpAddress is { } client
        && IPAddress.IsLoopback(client);

    /// <summary>Records that the client is an authenticated user whose ACLs permit the request.</summary>
    internal static void MarkAuthorized(HttpContext context) => context.Items[Authorized] = Authorized;

    /// <summary>Omits details from the response, for an unauthenticated client.</summary>
    internal static void HideDetails(HttpContext context) => context.Items[Hidden] = Hidden;

    private static Dictionary<string, RequestDelegate> Routes(BrokerMetrics metrics, IBrokerHealth health) =>
        new(StringComparer.OrdinalIgnoreCase)
        {
            [""] = GetOrHead(context => Respond(context, StatusCodes.Status200OK, Index)),
            ["/healthz"] = GetOrHead(context => Respond(context, StatusCodes.Status200OK, "ok\n")),
            ["/startupz"] = GetOrHead(context => RespondStarted(context, health)),
            ["/readyz"] = GetOrHead(context => RespondReady(context, health)),
            ["/restartz"] = health is IRestartPermission restart
                ? RestartWithLease(restart)
                : GetOrHead(context => RespondRestart(context, health.ReasonsAgainstRestart())),
            ["/metrics"] = new MetricServerMiddleware(RespondNotFound, new() { Registry = metrics.Registry }).Invoke,
        };

    private static RequestDelegate RestartWithLease(IRestartPermission restart)
    {
        var check = GetOrHead(
            async context => await RespondRestart(context, await restart.CheckAsync()),
            allowed: "GET, HEAD, PUT"
        );
        return async context =>
        {
            if (!HttpMethods.IsPut(context.Request.Method))
                await check(context);
            else if (IsLocalLeaseRequest(context) || context.Items.ContainsKey(Authorized))
                await RespondRestart(context, await restart.AcquireLeaseAsync(context.RequestAborted));
            else
                await Respond(
                    context,
                    StatusCodes.Status403Forbidden,
                    "not authorized: request the restart lease through localhost, or with 'raftlog cluster restart-check --lease'\n"
                );
        };
    }

    private static RequestDelegate GetOrHead(RequestDelegate handler, string allowed = "GET, HEAD") =>
        context =>
        {
            if (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method))
                return handler(context);
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.Allow = allowed;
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
        var isReady = Readiness.ReasonNotReady(state, checks) is null;
        var text = new StringBuilder();
        if (context.Request.Query.ContainsKey(Verbose))
        {
            text.Append(state == BrokerState.Ready ? "[+] " : "[-] ")
                .Append("state: ")
                .Append(Readiness.NameOf(state))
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

    private static Task RespondRestart(HttpContext context, IReadOnlyList<string> reasons)
    {
        const int ReasonsMax = 20;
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
        return state == BrokerState.Ready ? "not ready" : Readiness.NameOf(state);
    }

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

using System.Net;
using Microsoft.AspNetCore.Http;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Prevents DNS rebinding: a web page whose name points at this broker must not read what is served without
/// authentication.
/// </summary>
internal sealed class HostCheck(BrokerOptions options)
{
    /// <summary>True for a host name that an attacker's web page cannot control.</summary>
    /// <param name="host">The request's Host header, without the port.</param>
    /// <param name="allowsSingleLabel">True to accept a name without a dot, as used between containers.</param>
    internal bool IsOwnName(string host, bool allowsSingleLabel) =>
        IPAddress.TryParse(host, out _)
        || HostAddress.IsLocalhost(host)
        || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || (allowsSingleLabel && !host.Contains('.', StringComparison.Ordinal))
        || options.Listeners.Exists(listener =>
            listener.AdvertisedEndpoint(listener.Port).Host.Equals(host, StringComparison.OrdinalIgnoreCase)
        );

    /// <summary>
    /// Checks the Host header of metrics and health requests on loopback. Probes with an untrusted host name are still
    /// served, but get no details.
    /// </summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (IsOwnName(context.Request.Host.Host, allowsSingleLabel: true))
            return next(context);
        AdminEndpoints.HideDetails(context);
        if (AdminEndpoints.IsProbe(context.Request))
            return next(context);
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(
            "Host header rejected: use localhost or an IP address, or set admin.insecure: true\n",
            context.RequestAborted
        );
    }
}

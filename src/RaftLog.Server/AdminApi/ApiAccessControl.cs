using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Controls access to the admin API. The API exposes records and changes the cluster, so access to metrics is not enough. Neither the scraper's token
/// nor <c>admin.insecure</c> grants API access, and neither does loopback if any listener authenticates its clients (ADR 0025).
/// </summary>
/// <param name="options">The broker's options.</param>
/// <param name="access">Authenticates the caller.</param>
internal sealed class ApiAccessControl(BrokerOptions options, AdminAccess access)
{
    private bool IsOnLoopback => BrokerOptionsChecks.IsLoopback(options.Admin.Address);

    private bool TakesPasswords => IsOnLoopback || options.Admin.Tls.Certificate is not null;

    private bool TakesGuests => options.Admin.Anonymous || (IsOnLoopback && !AdminChecks.RequiresAuthentication(options));

    /// <summary>
    /// True if a Kafka listener validates client certificates with the same settings. A CA trusted only for metrics must not authenticate Kafka
    /// principals.
    /// </summary>
    private bool TakesCertificates => options.Listeners.Exists(listener =>
        listener is { Security: ListenerSecurity.Tls, Tls: { ClientAuth: not TlsClientAuth.None } tls }
        && (tls.Ca, tls.Revoked, tls.PrincipalRules) == (options.Admin.Tls.Ca, options.Admin.Tls.Revoked, options.Admin.Tls.PrincipalRules)
        && tls.PrincipalFrom == options.Admin.Tls.PrincipalFrom);

    /// <exception cref="ApiException">Access is denied.</exception>
    internal async Task<Caller> AdmitAsync(HttpContext context, ApiServices services)
    {
        if (IsFromAnotherSite(context.Request)) throw Forbidden("Pages of other sites may not use this API.");
        if (!TakesPasswords && (!TakesGuests || context.Request.Headers.Authorization.Count > 0))
        {
            throw Forbidden(
                TakesGuests
                    ? "Passwords are not taken here, because they travel unencrypted. Ask without one, or set admin.tls."
                    : "admin.insecure opens metrics and health only, and a password would travel unencrypted here. Set admin.tls so that users can log in, "
                        + "or admin.anonymous: true to let everybody read and write records who reaches this endpoint.");
        }

        var (client, shown) = await access.IdentifyAsync(context);
        var caller = new Caller(client, services.Handlers);
        switch (shown)
        {
            case Credential.Token:
                throw Forbidden("The token of admin.tokenFile reads metrics and health only. Log in as a user.");
            case Credential.Certificate when !TakesCertificates:
                throw LogIn("No listener takes this certificate by the same ca, withdrawn, principalRules and principalFrom, so it reads metrics and health only. Log in as a user.");
            case Credential.None when TakesGuests && !new HostCheck(options).IsOwnName(context.Request.Host.Host, allowsSingleLabel: options.Admin.Anonymous):
                throw Forbidden($"Without a login this API is not served under the name '{context.Request.Host.Host}'. Use localhost or an IP address.");
            case Credential.None when TakesGuests && caller.May(AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName):
                return caller;
            case Credential.Certificate or Credential.Password:
            case Credential.None when !TakesPasswords:
                caller.Require(ApiKey.DescribeCluster, AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName);
                return caller;
            default:
                throw LogIn("Log in with the name and password of a user of the cluster (HTTP Basic).");
        }
    }

    /// <summary>
    /// Detects cross-site requests by <c>Sec-Fetch-Site</c>, or by <c>Origin</c> for older browsers. Non-browser clients send neither. Following a
    /// link is allowed.
    /// </summary>
    private static bool IsFromAnotherSite(HttpRequest request)
    {
        if (HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document") return false;
        if (request.Headers["Sec-Fetch-Site"] is [var site]) return site is not ("same-origin" or "none");
        return request.Headers.Origin.Count > 0 && !string.Equals(request.Headers.Origin, $"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase);
    }

    private static ApiException Forbidden(string detail) => new(StatusCodes.Status403Forbidden, ErrorCode.ClusterAuthorizationFailed, detail);

    private static ApiException LogIn(string detail) => new(StatusCodes.Status401Unauthorized, ErrorCode.SaslAuthenticationFailed, detail);
}

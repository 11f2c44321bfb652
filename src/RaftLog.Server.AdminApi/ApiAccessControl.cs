using System.Net;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Controls access to the admin API. The API exposes records and changes the cluster, so access to metrics is not
/// enough. Neither the scraper's token nor <c>admin.insecure</c> grants API access. If any listener authenticates its
/// clients, connecting over loopback does not grant access either (ADR 0025).
/// </summary>
internal sealed class ApiAccessControl(BrokerOptions options, AdminAccess access)
{
    private bool IsOnLoopback => BrokerOptionsChecks.IsLoopback(options.Admin.Address);

    private bool AcceptsPasswords => IsOnLoopback || options.Admin.Tls.Certificate is not null;

    private bool AllowsAnonymous =>
        options.Admin.Anonymous || (IsOnLoopback && !AdminChecks.RequiresAuthentication(options));

    /// <summary>
    /// True if a Kafka listener validates client certificates with the same TLS settings as the admin endpoint. A CA
    /// trusted only for metrics must not authenticate Kafka principals.
    /// </summary>
    private bool AcceptsCertificates =>
        options.Listeners.Exists(listener =>
            listener is { Security: ListenerSecurity.Tls, Tls: { ClientAuth: not TlsClientAuth.None } tls }
            && (tls.Ca, tls.Revoked, tls.PrincipalRules)
                == (options.Admin.Tls.Ca, options.Admin.Tls.Revoked, options.Admin.Tls.PrincipalRules)
            && tls.PrincipalFrom == options.Admin.Tls.PrincipalFrom
        );

    /// <exception cref="ApiException">Access is denied.</exception>
    internal async Task<Caller> AuthorizeAsync(HttpContext context, CallerFactory callers, string? route = null)
    {
        if (IsCrossSite(context.Request))
            throw Forbidden("Cross-site requests to this API are not allowed.");
        var allowsAnonymous = AllowsAnonymous || (options.Admin.AnonymousLoopback && IsLoopback(context.Connection));
        if (!AcceptsPasswords && (!allowsAnonymous || context.Request.Headers.Authorization.Count > 0))
        {
            throw Forbidden(
                allowsAnonymous
                    ? $"{AdminContract.PasswordsDisabled} because this endpoint is unencrypted. Send the request without credentials, or set admin.tls."
                : options.Admin.AnonymousLoopback
                    ? $"The API accepts only loopback connections (admin.anonymousLoopback). {AdminContract.PasswordsDisabled} without TLS."
                : $"admin.insecure exposes only metrics and health. {AdminContract.PasswordsDisabled} without TLS. Set admin.tls so that users can authenticate, "
                    + "admin.anonymousLoopback: true to admit clients on the broker's host, or admin.anonymous: true to let any client that reaches this endpoint read and write records."
            );
        }

        var (client, credential) = await access.IdentifyAsync(context);
        var caller = callers.Create(client, route);
        switch (credential)
        {
            case Credential.Token:
                throw Forbidden(
                    "The token in admin.tokenFile grants access to metrics and health only. Authenticate as a user."
                );
            case Credential.NotReady:
                throw new ApiException(
                    StatusCodes.Status503ServiceUnavailable,
                    ErrorCode.BrokerNotAvailable,
                    "The broker has not loaded the token's signing key yet. Try again."
                );
            case Credential.InvalidToken:
                context.Response.Headers.WWWAuthenticate = BearerTokens.Challenge;
                throw Unauthenticated(
                    "The bearer token was rejected. Check its expiry, issuer and audience; the broker log has the reason."
                );
            case Credential.Certificate when !AcceptsCertificates:
                throw Unauthenticated(
                    "This certificate grants access to metrics and health only: no Kafka listener authenticates clients with the same ca, revoked, principalRules and principalFrom settings as admin.tls. Authenticate as a user."
                );
            case Credential.None
                when allowsAnonymous
                    && !new HostCheck(options).IsOwnName(
                        context.Request.Host.Host,
                        allowsSingleLabel: options.Admin.Anonymous
                    ):
                throw Forbidden(
                    $"Unauthenticated requests for host '{context.Request.Host.Host}' are rejected to prevent DNS rebinding. Use localhost or an IP address."
                );
            case Credential.None
                when allowsAnonymous
                    && caller.IsAuthorized(AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName):
                return caller;
            case Credential.Certificate or Credential.Password or Credential.OidcToken:
            case Credential.None when !AcceptsPasswords:
                caller.Require(
                    ApiKey.DescribeCluster,
                    AclOperation.Describe,
                    AclResource.Cluster,
                    IAuthorizer.ClusterName
                );
                return caller;
            default:
                throw Unauthenticated(
                    "Authentication required. Send the name and password of a cluster user (HTTP Basic)"
                        + (access.BearerTokens is null ? "." : ", or an OIDC bearer token.")
                );
        }
    }

    /// <summary>
    /// Detects cross-site requests by <c>Sec-Fetch-Site</c>, or by <c>Origin</c> for older browsers. Non-browser
    /// clients send neither. Following a link is allowed.
    /// </summary>
    private static bool IsCrossSite(HttpRequest request)
    {
        if (HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document")
            return false;
        if (request.Headers["Sec-Fetch-Site"] is [var site])
            return site is not ("same-origin" or "none");
        return request.Headers.Origin.Count > 0
            && !string.Equals(
                request.Headers.Origin,
                $"{request.Scheme}://{request.Host}",
                StringComparison.OrdinalIgnoreCase
            );
    }

    /// <summary>
    /// Checks both addresses, because a service mesh may forward remote traffic from a loopback address to the pod's.
    /// </summary>
    private static bool IsLoopback(ConnectionInfo connection) =>
        connection is { RemoteIpAddress: { } remote, LocalIpAddress: { } local }
        && IPAddress.IsLoopback(remote)
        && IPAddress.IsLoopback(local);

    private static ApiException Forbidden(string detail) =>
        new(StatusCodes.Status403Forbidden, ErrorCode.ClusterAuthorizationFailed, detail);

    private static ApiException Unauthenticated(string detail) =>
        new(StatusCodes.Status401Unauthorized, ErrorCode.SaslAuthenticationFailed, detail);
}

using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Authorization;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Guards the admin endpoint. Accepts the token in <c>admin.tokenFile</c>, or an authenticated user with the required
/// cluster ACL. Health probes cannot authenticate, so they get the reduced response that <see cref="AdminEndpoints"/>
/// gives unauthenticated clients.
/// </summary>
/// <param name="token">The token; null when there is none.</param>
/// <param name="tls">Maps client certificates to principals; null without TLS.</param>
/// <param name="time">The broker's clock.</param>
/// <param name="logger">Logs authentication failures.</param>
internal sealed class AdminAccess(ScraperToken? token, IClientTls? tls, TimeProvider time, ILogger logger)
{
    /// <summary>The listener name used for the admin endpoint.</summary>
    internal const string Listener = "admin";

    /// <summary>Makes a browser prompt for a user name and password.</summary>
    internal const string Challenge = "Basic realm=\"RaftLog\", charset=\"UTF-8\"";

    private static readonly SaslListenerSettings SaslSettings = new([SaslMechanisms.Plain]);

    private volatile Users? _users;

    /// <summary>Validates OIDC bearer tokens; null if no issuer is configured.</summary>
    internal BearerTokens? BearerTokens { get; init; }

    /// <summary>Enables user authentication, once the broker has loaded its users.</summary>
    internal void Open(AuthenticationServices authentication, IAuthorizer authorizer) =>
        _users = new Users(authentication, authorizer);

    /// <summary>Middleware that rejects unauthorized requests and passes on the rest.</summary>
    internal async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var status = await CheckAccessAsync(context);

        // If a health probe with credentials would get 403 or 503, treat it as an anonymous probe. It must not fail
        // where an anonymous probe succeeds, or the orchestrator would kill the broker.
        if (
            status is StatusCodes.Status403Forbidden or StatusCodes.Status503ServiceUnavailable
            && AdminEndpoints.IsProbe(context.Request)
        )
            status = AllowAnonymousProbe(context);
        if (status == StatusCodes.Status200OK)
        {
            await next(context);
            return;
        }

        context.Response.StatusCode = status;
        context.Response.Headers.CacheControl = "no-store";
        if (status == StatusCodes.Status401Unauthorized)
            context.Response.Headers.WWWAuthenticate = Challenge;
        context.Response.ContentType = "text/plain; charset=utf-8";
        await context.Response.WriteAsync(TextOf(status), context.RequestAborted);
    }

    /// <summary>
    /// Authenticates the request and returns the client and credential type. Failures are logged, and repeated password
    /// failures are delayed.
    /// </summary>
    internal async Task<(ClientIdentity Client, Credential Shown)> IdentifyAsync(HttpContext context)
    {
        var client = new ClientIdentity(
            Listener,
            new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort)
        );
        if (!AuthenticationHeaderValue.TryParse(context.Request.Headers.Authorization, out var presented))
        {
            if (tls is not null)
                client.Principal = tls.PrincipalOf(context.Connection.ClientCertificate);
            if (client.Principal == ClientIdentity.Anonymous)
                return (client, Credential.None);
            _users?.Authentication.Audit?.Authenticated(client, "certificate");
            return (client, Credential.Certificate);
        }

        if (presented.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return (client, await CheckTokenAsync(client, presented.Parameter ?? ""));
        if (_users is null)
            return (client, Credential.NotReady);
        await AuthenticateAsync(client, presented, context.RequestAborted);
        return (client, client.Principal == ClientIdentity.Anonymous ? Credential.Invalid : Credential.Password);
    }

    /// <summary>Logs and audits a TLS handshake that failed because of the client's certificate.</summary>
    internal void CertificateRejected(EndPoint? address, ProtocolViolation reason)
    {
        AdminApiLog.AdminHandshakeFailed(logger, address, reason);
        _users?.Authentication.Audit?.CertificateRejected(
            new ClientIdentity(Listener, address as IPEndPoint ?? new(IPAddress.None, 0))
        );
    }

    private static string TextOf(int status) =>
        status switch
        {
            StatusCodes.Status401Unauthorized => "authentication required\n",
            StatusCodes.Status403Forbidden =>
                "not authorized: reading requires Describe on the cluster, and changes require Alter\n",
            _ => "starting: authentication is unavailable until the broker has loaded its metadata and signing keys\n",
        };

    private async Task<int> CheckAccessAsync(HttpContext context)
    {
        var isReading = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        var (client, presented) = await IdentifyAsync(context);
        return presented switch
        {
            // The scraper token has no principal, so it grants read access only.
            Credential.Token => isReading ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden,
            Credential.Password or Credential.OidcToken or Credential.Certificate => Authorize(
                context,
                client,
                isReading ? AclOperation.Describe : AclOperation.Alter
            ),
            Credential.NotReady => StatusCodes.Status503ServiceUnavailable,
            Credential.None
                when AdminEndpoints.IsProbe(context.Request) || AdminEndpoints.IsLocalLeaseRequest(context) =>
                AllowAnonymousProbe(context),
            _ => StatusCodes.Status401Unauthorized,
        };
    }

    private async Task<Credential> CheckTokenAsync(ClientIdentity client, string presented)
    {
        if (token?.Matches(presented) == true)
            return Credential.Token;
        List<string> reasons = token is null ? [] : ["its token does not match admin.tokenFile"];
        if (BearerTokens is not null)
        {
            var verdict = await BearerTokens.AuthenticateAsync(presented);
            if (verdict.IsPostponed)
                return Credential.NotReady;
            if (verdict.User is { } user)
            {
                (client.Groups, client.Principal) = (verdict.Groups, ClientIdentity.UserPrefix + user);
                _users?.Authentication.Audit?.Authenticated(client, SaslMechanisms.OAuthBearer);
                return Credential.OidcToken;
            }

            reasons.Add(verdict.Problem);
        }

        var reason =
            reasons.Count > 0
                ? string.Join(", and ", reasons)
                : "it sent a token, but neither admin.oauth nor admin.tokenFile is set";
        AuthenticationLog.LoginFailed(logger, client, "", Listener, reason);
        _users?.Authentication.Audit?.AuthenticationFailed(client, null, reason);
        return Credential.InvalidToken;
    }

    private static int AllowAnonymousProbe(HttpContext context)
    {
        AdminEndpoints.HideDetails(context);
        return StatusCodes.Status200OK;
    }

    /// <summary>
    /// Authenticates through SASL/PLAIN, so that the same passwords and brute-force delays apply as for Kafka clients.
    /// </summary>
    private async Task AuthenticateAsync(
        ClientIdentity client,
        AuthenticationHeaderValue presented,
        CancellationToken cancellationToken
    )
    {
        // _users is not null: the caller has checked it.
        var authenticator = new SaslAuthenticator(_users!.Authentication, SaslSettings, client, cancellationToken);
        authenticator.SelectMechanism(SaslMechanisms.Plain, 1);
        await authenticator.AuthenticateAsync(PlainTokenOf(presented));
    }

    /// <summary>
    /// Converts Basic credentials (<c>user:password</c>) to a PLAIN token. Invalid input gives an empty token, which
    /// fails authentication.
    /// </summary>
    private static byte[] PlainTokenOf(AuthenticationHeaderValue presented)
    {
        if (
            !presented.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)
            || !Base64.IsValid(presented.Parameter ?? "")
        )
            return [];
        byte[] plain = [0, .. Convert.FromBase64String(presented.Parameter ?? "")];
        var colon = plain.AsSpan().IndexOf((byte)':');
        if (colon < 0)
            return [];
        plain[colon] = 0;
        return plain;
    }

    private int Authorize(HttpContext context, ClientIdentity client, AclOperation operation)
    {
        if (_users is not { Authorizer: var authorizer })
            return StatusCodes.Status503ServiceUnavailable;
        var request = new RequestContext(
            new LocalRequest(),
            client,
            new RequestHeader { RequestApiKey = ApiKey.DescribeCluster },
            time
        );
        if (!authorizer.Allows(request, operation, AclResource.Cluster, IAuthorizer.ClusterName))
            return StatusCodes.Status403Forbidden;
        AdminEndpoints.MarkAuthorized(context);
        return StatusCodes.Status200OK;
    }

    private sealed record Users(AuthenticationServices Authentication, IAuthorizer Authorizer);
}

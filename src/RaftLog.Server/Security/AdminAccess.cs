using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Connections;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Observability;
using RaftLog.Server.Requests;
using RaftLog.Server.Security.Logins;

namespace RaftLog.Server.Security;

/// <summary>
/// Lets into the admin endpoint whoever has the token of <c>admin.tokenFile</c>, or logs in as a user who may look at the cluster. Probes have no way to
/// log in: they get in, and learn what <see cref="AdminEndpoints"/> tells strangers.
/// </summary>
/// <param name="token">The token; null when there is none.</param>
/// <param name="tls">Says who shows a certificate; null without TLS.</param>
/// <param name="time">The broker's clock.</param>
/// <param name="logger">Is told who could not log in.</param>
internal sealed class AdminAccess(ScraperToken? token, IClientTls? tls, TimeProvider time, ILogger logger)
{
    /// <summary>The endpoint's name where a listener's is expected.</summary>
    internal const string Listener = "admin";

    /// <summary>Has a browser ask for name and password.</summary>
    internal const string Challenge = "Basic realm=\"RaftLog\", charset=\"UTF-8\"";

    private static readonly LoginRules Rules = new([SaslMechanisms.Plain]);

    private volatile Users? _users;

    /// <summary>Users can log in from now on. Before that the broker does not know them.</summary>
    internal void Open(LoginServices logins, IAuthorizer authorizer) => _users = new Users(logins, authorizer);

    /// <summary>Answers who does not get in, and passes on the others.</summary>
    internal async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var status = await JudgeAsync(context);

        // A probe that shows who it is must not learn less than one that does not: a broker would be ended for it.
        if (status is StatusCodes.Status403Forbidden or StatusCodes.Status503ServiceUnavailable && AdminEndpoints.IsProbe(context.Request)) status = AnswerStranger(context);
        if (status == StatusCodes.Status200OK)
        {
            await next(context);
            return;
        }

        context.Response.StatusCode = status;
        context.Response.Headers.CacheControl = "no-store";
        if (status == StatusCodes.Status401Unauthorized) context.Response.Headers.WWWAuthenticate = Challenge;
        context.Response.ContentType = "text/plain; charset=utf-8";
        await context.Response.WriteAsync(TextOf(status), context.RequestAborted);
    }

    /// <summary>Finds out who asks, and by what they have shown it. What is wrong is logged, and slowed down.</summary>
    internal async Task<(ClientIdentity Client, Credential Shown)> IdentifyAsync(HttpContext context)
    {
        var client = new ClientIdentity(Listener, new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort));
        if (!AuthenticationHeaderValue.TryParse(context.Request.Headers.Authorization, out var shown))
        {
            if (tls is not null) client.Principal = tls.PrincipalOf(context.Connection.ClientCertificate);
            if (client.Principal == ClientIdentity.Anonymous) return (client, Credential.None);
            _users?.Logins.Audit?.LoggedIn(client, "certificate");
            return (client, Credential.Certificate);
        }

        if (shown.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)) return (client, CheckToken(client, shown.Parameter ?? ""));
        if (_users is null) return (client, Credential.TooEarly);
        await LogInAsync(client, shown, context.RequestAborted);
        return (client, client.Principal == ClientIdentity.Anonymous ? Credential.Wrong : Credential.Password);
    }

    /// <summary>Logs and audits a TLS handshake that failed because of the client's certificate.</summary>
    internal void CertificateRejected(EndPoint? address, Refusal reason)
    {
        Hosting.Log.AdminHandshakeFailed(logger, address, reason);
        _users?.Logins.Audit?.CertificateRejected(new ClientIdentity(Listener, address as IPEndPoint ?? new(IPAddress.None, 0)));
    }

    private static string TextOf(int status) => status switch
    {
        StatusCodes.Status401Unauthorized => "log in\n",
        StatusCodes.Status403Forbidden => "not allowed: that takes Describe on the cluster, or Alter to change something\n",
        _ => "starting: users can log in once the broker knows them\n",
    };

    private async Task<int> JudgeAsync(HttpContext context)
    {
        var isReading = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        var (client, shown) = await IdentifyAsync(context);
        return shown switch
        {
            // Who reads metrics has no name, and so no permission to change anything.
            Credential.Token => isReading ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden,
            Credential.Password or Credential.Certificate => Permit(client, isReading ? AclOperation.Describe : AclOperation.Alter),
            Credential.TooEarly => StatusCodes.Status503ServiceUnavailable,
            Credential.None when AdminEndpoints.IsProbe(context.Request) => AnswerStranger(context),
            _ => StatusCodes.Status401Unauthorized,
        };
    }

    private Credential CheckToken(ClientIdentity client, string shown)
    {
        if (token?.Is(shown) == true) return Credential.Token;
        const string Reason = "its token is not that of admin.tokenFile";
        Connections.Log.LoginFailed(logger, client, "", Listener, Reason);
        _users?.Logins.Audit?.LoginFailed(client, null, Reason);
        return Credential.Wrong;
    }

    private static int AnswerStranger(HttpContext context)
    {
        AdminEndpoints.HideDetails(context);
        return StatusCodes.Status200OK;
    }

    /// <summary>By the way of Kafka's clients, so that a password counts here as it does there, and guessing costs the same.</summary>
    private async Task LogInAsync(ClientIdentity client, AuthenticationHeaderValue shown, CancellationToken clientGone)
    {
        var login = new Login(_users!.Logins, Rules, client, clientGone); // as was checked
        login.Choose(SaslMechanisms.Plain, 1);
        await login.AnswerAsync(PlainTokenOf(shown));
    }

    /// <summary><c>user:password</c> as PLAIN has it; what is something else is a token that the login refuses.</summary>
    private static byte[] PlainTokenOf(AuthenticationHeaderValue shown)
    {
        if (!shown.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) || !Base64.IsValid(shown.Parameter ?? "")) return [];
        byte[] plain = [0, .. Convert.FromBase64String(shown.Parameter ?? "")];
        var colon = plain.AsSpan().IndexOf((byte)':');
        if (colon < 0) return [];
        plain[colon] = 0;
        return plain;
    }

    private int Permit(ClientIdentity client, AclOperation operation)
    {
        if (_users is not { Authorizer: var authorizer }) return StatusCodes.Status503ServiceUnavailable;
        var request = new RequestContext(new Attempt(), client, new RequestHeader { RequestApiKey = ApiKey.DescribeCluster }, time);
        return authorizer.Allows(request, operation, AclResource.Cluster, IAuthorizer.ClusterName) ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden;
    }

    private sealed record Users(LoginServices Logins, IAuthorizer Authorizer);
}

using System.Buffers.Text;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.SchemaRegistry.Http;

/// <summary>
/// Authenticates HTTP clients like the clients of a Kafka listener. Basic credentials and bearer tokens run through
/// SASL, so that the same users, issuers, delays and audit events apply.
/// </summary>
/// <param name="tls">The listener's TLS settings; null without TLS.</param>
/// <param name="sasl">The listener's SASL settings; null without SASL.</param>
/// <param name="isOwnHost">Returns false for a Host header that indicates DNS rebinding.</param>
internal sealed class RegistryAuthenticator(IClientTls? tls, SaslListenerSettings? sasl, Func<string, bool> isOwnHost)
{
    /// <summary>The listener name in logs and in the audit log.</summary>
    internal const string Listener = "schemaRegistry";

    private bool AcceptsPasswords =>
        sasl?.Mechanisms.Any(static mechanism => mechanism is not (SaslMechanisms.OAuthBearer or SaslMechanisms.Gssapi))
        == true;

    /// <summary>Adds a <c>WWW-Authenticate</c> header for each scheme that the listener accepts.</summary>
    internal void Challenge(HttpResponse response)
    {
        if (AcceptsPasswords)
            response.Headers.Append("WWW-Authenticate", "Basic realm=\"RaftLog\", charset=\"UTF-8\"");
        if (sasl?.Tokens is not null)
            response.Headers.Append("WWW-Authenticate", "Bearer realm=\"RaftLog\"");
    }

    internal async Task<ClientIdentity> AuthenticateAsync(HttpContext context, AuthenticationServices services)
    {
        var (request, connection) = (context.Request, context.Connection);
        if (request.Headers.Origin.Count > 0 && !HttpMethods.IsGet(request.Method))
            throw new RegistryException(
                RegistryError.Forbidden,
                "Requests with an Origin header are rejected to prevent cross-site request forgery."
            );
        var client = new ClientIdentity(
            Listener,
            new(connection.RemoteIpAddress ?? IPAddress.None, connection.RemotePort)
        );
        if (sasl is null)
        {
            if (tls is null && !isOwnHost(request.Host.Host))
                throw new RegistryException(
                    RegistryError.Forbidden,
                    $"Requests for host '{request.Host.Host}' are rejected to prevent DNS rebinding. Use localhost or an IP address."
                );
            client.Principal = tls?.PrincipalOf(connection.ClientCertificate) ?? ClientIdentity.Anonymous;
            if (client.Principal != ClientIdentity.Anonymous)
                services.Audit?.Authenticated(client, "certificate");
            return client;
        }

        var header = request.Headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries);
        var (mechanism, token) = (header[0].ToUpperInvariant(), header[^1]) switch
        {
            ("BASIC", var encoded) when AcceptsPasswords && Base64.IsValid(encoded) => (
                SaslMechanisms.Plain,
                "\0" + string.Join('\0', Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2))
            ),
            ("BEARER", var bearer) when sasl.Tokens is not null => (
                SaslMechanisms.OAuthBearer,
                $"n,,\u0001auth=Bearer {bearer}\u0001\u0001"
            ),
            _ => throw new RegistryException(
                RegistryError.Unauthenticated,
                AcceptsPasswords ? "Unauthorized. Send the name and password of a cluster user (HTTP Basic)."
                    : sasl.Tokens is not null ? "Unauthorized. Send a bearer token."
                    : "Unauthorized. The registry's listener accepts only Kerberos, which the registry does not. Set schemaRegistry.listener to one with another mechanism."
            ),
        };
        var exchange = new SaslAuthenticator(
            services,
            sasl with
            {
                Mechanisms = [mechanism],
            },
            client,
            context.RequestAborted
        );
        exchange.SelectMechanism(mechanism, 1);
        var response = await Task.Run(() => exchange.AuthenticateAsync(Encoding.UTF8.GetBytes(token)));
        if (response.IsTemporary)
            throw new RegistryException(
                RegistryError.Unavailable,
                "The broker has not loaded the token's signing key yet. Try again."
            );
        return client.Principal != ClientIdentity.Anonymous
            ? client
            : throw new RegistryException(RegistryError.Unauthenticated, "Unauthorized. The credentials are invalid.");
    }
}

using System.Net;

namespace RaftLog.Server.Configuration;

/// <summary>
/// The <c>admin</c> section: the HTTP endpoint for metrics, health checks, the admin API and the console.
/// </summary>
public sealed class AdminOptions
{
    /// <summary>The IP address to listen on, or <c>localhost</c> for both 127.0.0.1 and ::1.</summary>
    public string Address { get; set; } = HostAddress.Localhost;

    /// <summary>The port, 0 to 65535; 0 picks a free one.</summary>
    public int Port { get; set; } = 9644;

    /// <summary>Allows unauthenticated access to metrics and health checks, even on a non-loopback address.</summary>
    public bool Insecure { get; set; }

    /// <summary>
    /// Allows unauthenticated clients to use the admin API and the console as <c>User:ANONYMOUS</c>, if the endpoint
    /// does not require authentication.
    /// </summary>
    public bool Anonymous { get; set; }

    /// <summary>
    /// Like <see cref="Anonymous"/>, but only for connections over loopback, such as those from inside a container.
    /// </summary>
    public bool AnonymousLoopback { get; set; }

    /// <summary>Whether the web console is served.</summary>
    public bool Console { get; set; } = true;

    /// <summary>The endpoint's TLS settings. Without a certificate it serves plain HTTP.</summary>
    public ListenerTlsOptions Tls { get; set; } = new();

    /// <summary>
    /// A file with a bearer token for reading metrics and health checks; null for none. Setting it makes the endpoint
    /// require authentication.
    /// </summary>
    public string? TokenFile { get; set; }

    /// <summary>
    /// The OIDC bearer tokens that the endpoint accepts. Without an issuer, the endpoint accepts the same tokens as the
    /// listeners that offer <see cref="ListenerSaslMechanism.OAuthBearer"/>.
    /// </summary>
    public ListenerOAuthOptions OAuth { get; set; } = new();

    /// <summary>Returns the endpoint to bind. For <c>localhost</c>, its address is 127.0.0.1.</summary>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public IPEndPoint ToEndPoint() => new(HostAddress.ParseIp(Address), Port);
}

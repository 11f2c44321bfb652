using System.Net;

namespace RaftLog.Server.Configuration;

/// <summary>The <c>admin</c> section: the HTTP endpoint of metrics, health, the API and the console.</summary>
public sealed class AdminOptions
{
    /// <summary>The IP address to listen on, or <c>localhost</c> for both 127.0.0.1 and ::1.</summary>
    public string Address { get; set; } = HostAddress.Localhost;

    /// <summary>The port, 0 to 65535; 0 picks a free one.</summary>
    public int Port { get; set; } = 9644;

    /// <summary>Lets everybody read metrics and health who reaches the endpoint, also at an address other than loopback.</summary>
    public bool Insecure { get; set; }

    /// <summary>Lets everybody use the API and the console as <c>User:ANONYMOUS</c> who reaches an endpoint that asks for no login.</summary>
    public bool Anonymous { get; set; }

    /// <summary>Whether browsers get the web console.</summary>
    public bool Console { get; set; } = true;

    /// <summary>The certificate of the endpoint; plain HTTP without one.</summary>
    public ListenerTlsOptions Tls { get; set; } = new();

    /// <summary>A file with a token that lets programs read the endpoint; null for none. With it nobody gets in without a login.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The end point to bind; of <c>localhost</c> that with 127.0.0.1.</summary>
    /// <exception cref="FormatException">The address was not checked and is none.</exception>
    public IPEndPoint ToEndPoint() => new(HostAddress.ParseIp(Address), Port);
}

using System.Net;

namespace RaftLog.Server.Configuration;

/// <summary>One entry of <c>listeners</c>: an endpoint that serves the Kafka protocol.</summary>
public sealed class ListenerOptions
{
    /// <summary>
    /// The listener's name, also used as the <c>listener</c> metric label. Must be unique within the broker.
    /// </summary>
    public string Name { get; set; } = "external";

    /// <summary>The IP address to listen on, or <c>localhost</c> (the default) for both 127.0.0.1 and ::1.</summary>
    public string Address { get; set; } = HostAddress.Localhost;

    /// <summary>The port, 0 to 65535; 0 picks a free one.</summary>
    public int Port { get; set; } = 9092;

    /// <summary>The <c>host:port</c> advertised to clients. Null uses the listener's address and port.</summary>
    public string? Advertised { get; set; }

    /// <summary>The security protocol, which selects encryption and authentication.</summary>
    public ListenerSecurity Security { get; set; } = ListenerSecurity.Plaintext;

    /// <summary>The TLS settings. Used only if <see cref="Security"/> enables TLS.</summary>
    public ListenerTlsOptions Tls { get; set; } = new();

    /// <summary>The SASL settings. Used only if <see cref="Security"/> enables SASL.</summary>
    public ListenerSaslOptions Sasl { get; set; } = new();

    /// <summary>Returns the endpoint to bind. For <c>localhost</c>, its address is 127.0.0.1.</summary>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public IPEndPoint ToEndPoint() => new(HostAddress.ParseIp(Address), Port);

    /// <summary>Returns the host and port advertised to clients once the listener is bound.</summary>
    /// <param name="boundPort">The port actually bound, which matters when <see cref="Port"/> is 0.</param>
    public (string Host, int Port) AdvertisedEndpoint(int boundPort) =>
        Advertised is null ? (HostAddress.ParseIp(Address).ToString(), boundPort) : HostAddress.Split(Advertised);
}

/// <summary>A listener's security protocol.</summary>
public enum ListenerSecurity
{
    /// <summary>No encryption and no authentication.</summary>
    Plaintext,

    /// <summary>TLS 1.2 or 1.3: traffic is encrypted, and clients can verify the broker's identity.</summary>
    Tls,

    /// <summary>SASL authentication without encryption.</summary>
    SaslPlaintext,

    /// <summary>SASL authentication over TLS.</summary>
    SaslTls,
}

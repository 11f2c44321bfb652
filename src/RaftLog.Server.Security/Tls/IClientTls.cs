using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// A listener's TLS settings: its server certificate and its validation of client certificates. Thread-safe.
/// </summary>
internal interface IClientTls
{
    /// <summary>Returns the handshake options for a new connection.</summary>
    /// <param name="onRejected">
    /// Receives the reason if the client is rejected for lacking a trusted certificate.
    /// </param>
    /// <param name="onValidated">
    /// Receives the accepted client certificate, which is then rechecked every second while the connection is open.
    /// </param>
    SslServerAuthenticationOptions CreateServerOptions(
        Action<ProtocolViolation> onRejected,
        Action<IValidatedPeerCertificate> onValidated
    );

    /// <summary>Returns the client's principal in Kafka's format.</summary>
    /// <param name="certificate">
    /// The client certificate validated by <see cref="CreateServerOptions"/>, or null if there is none.
    /// </param>
    string PrincipalOf(X509Certificate2? certificate);
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Connections;

/// <summary>What a listener shows to clients that connect over TLS, and whose certificates it believes. Any thread.</summary>
internal interface IClientTls
{
    /// <summary>For the connection that is made now.</summary>
    /// <param name="refuse">Is told why the client does not come in, when that is for want of a certificate that is believed.</param>
    /// <param name="believe">Gets the certificate that it comes in with, to be asked every second for as long as the connection is open.</param>
    SslServerAuthenticationOptions ForAccepting(Action<Refusal> refuse, Action<IBelievedCertificate> believe);

    /// <summary>Who the client is, in Kafka's form.</summary>
    /// <param name="certificate">What it has shown and <see cref="ForAccepting"/> has believed; null for nothing.</param>
    string PrincipalOf(X509Certificate2? certificate);
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Security.Tls;

/// <summary>A snapshot of the files of a <see cref="TlsIdentity"/>.</summary>
/// <param name="Local">This broker's certificate, private key and intermediates.</param>
/// <param name="Authorities">The trusted CAs; null if none are configured.</param>
/// <param name="FirstToExpire">The certificate in this broker's chain that expires first.</param>
internal sealed record TlsCredentials(
    SslStreamCertificateContext Local,
    TrustedAuthorities? Authorities,
    X509Certificate2 FirstToExpire
)
{
    /// <summary>The time at which the chain becomes invalid.</summary>
    internal DateTimeOffset Expiry => new(FirstToExpire.NotAfter);
}

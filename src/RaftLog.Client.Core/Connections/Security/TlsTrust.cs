using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client.Connections.Security;

/// <summary>Validates broker certificates against the trusted CAs.</summary>
/// <remarks>
/// A configured CA may be an intermediate whose root is not trusted. .NET rejects such a chain, so the policy allows
/// unknown CAs and <see cref="ProblemWith"/> checks the trust anchor.
/// </remarks>
/// <param name="authorities">The trusted CAs; null for the system trust store.</param>
/// <param name="source">The source of the CAs, for error messages.</param>
/// <param name="option">The option that sets the CAs, for error messages.</param>
internal sealed class TlsTrust(X509Certificate2Collection? authorities, string? source, string option)
{
    private const X509ChainStatusFlags UntrustedChain =
        X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>
    /// Creates the chain policy. Downloads are disabled, so that an unauthenticated peer cannot make the client fetch
    /// arbitrary URLs.
    /// </summary>
    internal X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (authorities is null)
            return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(authorities);
        policy.VerificationFlags = X509VerificationFlags.AllowUnknownCertificateAuthority;
        return policy;
    }

    /// <summary>
    /// Returns the reason for rejecting a broker's certificate and the suggested fix, or null if the certificate is
    /// trusted.
    /// </summary>
    /// <param name="name">The expected host name.</param>
    /// <param name="certificate">The broker's certificate.</param>
    /// <param name="chain">Built by <see cref="Policy"/>.</param>
    /// <param name="errors">The errors from chain building and host name verification.</param>
    internal (string Detail, string Remedy)? ProblemWith(
        string name,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        if (certificate is not X509Certificate2 leaf || chain is null)
            return ("The broker presented no certificate.", "Check the broker's TLS settings.");
        var setAuthority = $"Set {option} to the CA that issued it.";
        var store = source ?? "this machine's trust store";
        if (!IsAnchored(chain))
            return (
                $"The broker's certificate chains to {chain.ChainElements.LastOrDefault()?.Certificate.Issuer}, which is not a trusted CA in {store}.",
                setAuthority
            );

        // A regenerated CA has the same name but a different key.
        if (chain.ChainStatus.Any(static s => s.Status == X509ChainStatusFlags.NotSignatureValid))
            return (
                $"The broker's certificate was not signed by the CA in {store}, although the issuer name matches.",
                setAuthority
            );

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            var reasons = chain
                .ChainStatus.Where(static s => (s.Status & UntrustedChain) == 0)
                .Select(static s => s.StatusInformation.Trim().TrimEnd('.'));
            return (
                $"The broker's certificate is not valid: {string.Join(", ", reasons.Distinct())}.",
                "Renew it, or correct this machine's clock."
            );
        }

        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? (
                $"Hostname verification failed: the broker's certificate is not for {name}, but for {NamesOf(leaf)}.",
                "Connect with a name from the certificate, or set Tls.ServerName to one if you know that this is the broker."
            )
            : null;
    }

    /// <summary>
    /// Compares raw bytes, because .NET certificate equality uses only the issuer and serial number, which can be
    /// forged.
    /// </summary>
    private bool IsAnchored(X509Chain chain) =>
        authorities is null
            ? !chain.ChainStatus.Any(static s => (s.Status & UntrustedChain) != 0)
            : chain.ChainElements.Any(e =>
                authorities.Any(a => a.RawDataMemory.Span.SequenceEqual(e.Certificate.RawDataMemory.Span))
            );

    private static string NamesOf(X509Certificate2 certificate)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        var names = alternatives
            .SelectMany(static a =>
                a.EnumerateDnsNames().Concat(a.EnumerateIPAddresses().Select(static i => i.ToString()))
            )
            .ToList();
        return names.Count > 0 ? string.Join(", ", names) : certificate.Subject;
    }
}

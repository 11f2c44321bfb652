using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client.Connections.Security;

/// <summary>Whose certificates the client believes.</summary>
/// <remarks>
/// An authority of its own may be an intermediate one, and then the root above it is not believed. To .NET such a certificate leads nowhere. So the policy lets
/// unknown authorities pass, and <see cref="ProblemWith"/> decides.
/// </remarks>
/// <param name="authorities">The authorities; null for the machine's.</param>
/// <param name="source">Where they are, for messages.</param>
/// <param name="option">The option that sets them, for messages.</param>
internal sealed class TlsTrust(X509Certificate2Collection? authorities, string? source, string option)
{
    private const X509ChainStatusFlags LeadsNowhere = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>How a chain is built. Nothing is fetched from an address in a certificate: a stranger would choose whom the client talks to.</summary>
    internal X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (authorities is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(authorities);
        policy.VerificationFlags = X509VerificationFlags.AllowUnknownCertificateAuthority;
        return policy;
    }

    /// <summary>Why a broker's certificate is not believed, and what to do; null when it is.</summary>
    /// <param name="name">The name it must have.</param>
    /// <param name="certificate">The broker's.</param>
    /// <param name="chain">Built by <see cref="Policy"/>.</param>
    /// <param name="errors">What building it and comparing the name gave.</param>
    internal (string Detail, string Remedy)? ProblemWith(string name, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 own || chain is null) return ("It shows no certificate.", "Look at the broker's TLS settings.");
        var setAuthority = $"Set {option} to the authority that issued it.";
        var store = source ?? "this machine's store";
        if (!IsAnchored(chain))
            return ($"Its certificate leads to {chain.ChainElements.LastOrDefault()?.Certificate.Issuer}, which is no authority in {store}.", setAuthority);

        // An authority that was made anew has the same name and another key.
        if (chain.ChainStatus.Any(static s => s.Status == X509ChainStatusFlags.NotSignatureValid))
            return ($"Its certificate was not issued by the authority in {store}, although that has the issuer's name.", setAuthority);

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            var reasons = chain.ChainStatus.Where(static s => (s.Status & LeadsNowhere) == 0).Select(static s => s.StatusInformation.Trim().TrimEnd('.'));
            return ($"Its certificate is not valid: {string.Join(", ", reasons.Distinct())}.", "Renew it, or correct this machine's clock.");
        }

        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? ($"Its certificate is not for {name}, but for {NamesOf(own)}.", "Connect by a name that is in it, or set Tls.ServerName to one if you know that this is the broker.")
            : null;
    }

    /// <summary>To .NET two certificates are equal that have the same issuer and serial number, which anybody can write into one. So their bytes are compared.</summary>
    private bool IsAnchored(X509Chain chain) => authorities is null
        ? !chain.ChainStatus.Any(static s => (s.Status & LeadsNowhere) != 0)
        : chain.ChainElements.Any(e => authorities.Any(a => a.RawDataMemory.Span.SequenceEqual(e.Certificate.RawDataMemory.Span)));

    private static string NamesOf(X509Certificate2 certificate)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        var names = alternatives.SelectMany(static a => a.EnumerateDnsNames().Concat(a.EnumerateIPAddresses().Select(static i => i.ToString()))).ToList();
        return names.Count > 0 ? string.Join(", ", names) : certificate.Subject;
    }
}

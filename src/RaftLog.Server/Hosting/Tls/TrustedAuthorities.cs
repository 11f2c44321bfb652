using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Hosting.Tls;

/// <summary>Whose certificates are believed. Any thread.</summary>
/// <remarks>
/// An authority may be an intermediate one: then it is believed, and the root above it is not. To .NET its certificates lead nowhere, so the policy
/// lets unknown authorities pass, and <see cref="ProblemWith"/> decides. No chain may be taken for good without asking it.
/// </remarks>
/// <param name="file">Where they are, for messages.</param>
/// <param name="certificates">The authorities.</param>
/// <param name="withdrawn">What they have issued and is not believed; null for nothing.</param>
internal sealed class TrustedAuthorities(string file, X509Certificate2Collection certificates, WithdrawnCertificates? withdrawn)
{
    private const int NameCharsMax = 200;
    private const X509ChainStatusFlags LeadsNowhere = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>
    /// How a chain is built. The machine's own authorities have no say. Nobody is asked about revocation, and nothing is fetched from an address in a
    /// certificate: a stranger would choose whom this broker talks to and how long it waits, and a cluster must not need the internet.
    /// </summary>
    internal X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationFlags = X509VerificationFlags.AllowUnknownCertificateAuthority,
        };
        policy.CustomTrustStore.AddRange(certificates);
        return policy;
    }

    /// <summary>The CA names for the handshake, by which a client with several certificates picks one. Windows can only advertise a system store.</summary>
    internal SslCertificateTrust? ToAdvertise() =>
        OperatingSystem.IsWindows() ? null : SslCertificateTrust.CreateForX509Collection(certificates, sendTrustInHandshake: true);

    /// <summary>The certificates of a chain from its first one up to the authority that is believed; empty when there is none.</summary>
    internal X509Certificate2[] Anchored(X509Chain chain)
    {
        var path = chain.ChainElements.Select(static element => element.Certificate).ToArray();
        return path[..(Array.FindIndex(path, IsAuthority) + 1)];
    }

    /// <summary>Why the other side of a handshake is not believed; null when it is. Host names are not compared.</summary>
    internal string? ProblemWithOther(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null || chain is null) return "it shows none";
        var isSound = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        return ProblemWith(chain, isSound) is { } why ? $"{Shortened(certificate.Subject)} is not believed: {why}" : null;
    }

    /// <summary>Why a chain is not believed; null when it is.</summary>
    /// <param name="chain">Built by <see cref="Policy"/>.</param>
    /// <param name="isSound">What building it returned.</param>
    internal string? ProblemWith(X509Chain chain, bool isSound)
    {
        var path = Anchored(chain);
        if (path.Length == 0) return $"it leads to {Shortened(chain.ChainElements.LastOrDefault()?.Certificate.Issuer)}, which is no authority in {file}";
        if (withdrawn is not null && Array.Find(path, withdrawn.Contains) is { } named) return $"{withdrawn.File} withdraws the certificate of {named.Subject}";
        if (isSound) return null;
        var reasons = chain.ChainStatus.Where(static s => (s.Status & LeadsNowhere) == 0).Select(static s => s.StatusInformation.Trim());
        return string.Join(", ", reasons.Distinct());
    }

    /// <summary>Why a connection that other authorities have let in is to end; null when it may stay. One that has only grown old stays, as with Kafka.</summary>
    /// <param name="path">What <see cref="Anchored"/> gave then, encoded.</param>
    internal string? ProblemWithOpen(byte[][] path)
    {
        var shown = Array.ConvertAll(path, X509CertificateLoader.LoadCertificate);
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.VerificationFlags |= X509VerificationFlags.IgnoreNotTimeValid;
        chain.ChainPolicy.ExtraStore.AddRange(shown[1..]);
        return ProblemWith(chain, chain.Build(shown[0])) is { } why ? $"{shown[0].Subject} is not believed: {why}" : null;
    }

    /// <summary>An unauthenticated client chooses the names in its certificate, at any length.</summary>
    private static string? Shortened(string? name) => name is { Length: > NameCharsMax } ? name[..NameCharsMax] + "..." : name;

    /// <summary>To .NET two certificates are equal that have the same issuer and serial number, which anybody can write into one.</summary>
    private bool IsAuthority(X509Certificate2 certificate) =>
        certificates.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
}

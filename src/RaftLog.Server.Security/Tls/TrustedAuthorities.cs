using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Security.Tls;

/// <summary>The trusted certificate authorities. Thread-safe.</summary>
/// <remarks>
/// A trusted CA may be an intermediate whose root is not trusted. .NET treats such a chain as incomplete, so the policy
/// allows unknown CAs and <see cref="ProblemWith"/> makes the trust decision. Never accept a chain without calling that
/// method.
/// </remarks>
/// <param name="file">The CA file's path, for messages.</param>
/// <param name="certificates">The CA certificates.</param>
/// <param name="revoked">The revoked certificates; null for none.</param>
internal sealed class TrustedAuthorities(string file, X509Certificate2Collection certificates, RevocationList? revoked)
{
    private const int NameCharsMax = 200;
    private const X509ChainStatusFlags UntrustedChain =
        X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>
    /// Returns the chain policy, which ignores the system trust store. Online revocation checks and certificate
    /// downloads are disabled: they would let an unauthenticated client choose which hosts the broker contacts and how
    /// long it waits, and a cluster must work without internet access.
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

    /// <summary>
    /// The CA names sent in the handshake, which let a client with several certificates choose one. Windows can
    /// advertise only a system store.
    /// </summary>
    internal SslCertificateTrust? ToAdvertise() =>
        OperatingSystem.IsWindows()
            ? null
            : SslCertificateTrust.CreateForX509Collection(certificates, sendTrustInHandshake: true);

    /// <summary>Returns the chain from its leaf up to the first trusted CA; empty if it contains none.</summary>
    internal X509Certificate2[] PathToTrustedCa(X509Chain chain)
    {
        var path = chain.ChainElements.Select(static element => element.Certificate).ToArray();
        return path[..(Array.FindIndex(path, IsAuthority) + 1)];
    }

    /// <summary>
    /// Validates the remote certificate in a handshake, without verifying host names. Returns the problem, or null if
    /// it is trusted.
    /// </summary>
    internal string? ValidateRemote(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null || chain is null)
            return "no certificate was presented";
        var isValid = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        return ProblemWith(chain, isValid) is { } why ? $"{Truncate(certificate.Subject)} is not trusted: {why}" : null;
    }

    /// <summary>Returns the reason that a chain is not trusted, or null if it is.</summary>
    /// <param name="chain">Built by <see cref="Policy"/>.</param>
    /// <param name="isValid">The result of building the chain.</param>
    internal string? ProblemWith(X509Chain chain, bool isValid)
    {
        var path = PathToTrustedCa(chain);
        if (path.Length == 0)
            return $"it chains to {Truncate(chain.ChainElements.LastOrDefault()?.Certificate.Issuer)}, which is not a trusted CA in {file}";
        if (revoked is not null && Array.Find(path, revoked.Contains) is { } named)
            return $"the certificate of {named.Subject} is revoked in {revoked.File}";
        if (isValid)
            return null;
        var reasons = chain
            .ChainStatus.Where(static s => (s.Status & UntrustedChain) == 0)
            .Select(static s => s.StatusInformation.Trim());
        return string.Join(", ", reasons.Distinct());
    }

    /// <summary>
    /// Revalidates an open connection after the trust files change. Returns the reason to close it, or null. As in
    /// Kafka, expiry alone does not close a connection.
    /// </summary>
    /// <param name="path">The encoded result of <see cref="PathToTrustedCa"/> from the handshake.</param>
    internal string? Revalidate(byte[][] path)
    {
        var presented = Array.ConvertAll(path, X509CertificateLoader.LoadCertificate);
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.VerificationFlags |= X509VerificationFlags.IgnoreNotTimeValid;
        chain.ChainPolicy.ExtraStore.AddRange(presented[1..]);
        return ProblemWith(chain, chain.Build(presented[0])) is { } why
            ? $"{presented[0].Subject} is not trusted: {why}"
            : null;
    }

    /// <summary>
    /// Truncates a name, because an unauthenticated client can put arbitrarily long names in its certificate.
    /// </summary>
    private static string? Truncate(string? name) =>
        name is { Length: > NameCharsMax } ? name[..NameCharsMax] + "..." : name;

    /// <summary>
    /// Compares raw bytes. .NET's certificate equality uses only the issuer and serial number, which an attacker can
    /// copy.
    /// </summary>
    private bool IsAuthority(X509Certificate2 certificate) =>
        certificates.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
}

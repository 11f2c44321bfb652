using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// Validates the broker's own certificate as peers and clients will, so that the operator sees any problem on this
/// broker.
/// </summary>
internal static class LocalCertificateValidator
{
    private const string MissingIssuerAdvice =
        ". If that is an intermediate CA, append its certificate to this file; otherwise have a trusted CA issue the certificate";

    private const string AnyUsage = "2.5.29.37.0";

    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <summary>Validates a certificate's chain up to its CA.</summary>
    /// <param name="intermediates">The certificates that follow it in its file.</param>
    /// <param name="authorities">The CAs that the other brokers trust.</param>
    /// <param name="now">The time at which it must be valid.</param>
    /// <returns>The problem and its fix (null if valid), and the certificate in the chain that expires first.</returns>
    internal static (string? Problem, X509Certificate2 FirstToExpire) Check(
        X509Certificate2 leaf,
        X509Certificate2Collection intermediates,
        TrustedAuthorities authorities,
        DateTimeOffset now
    )
    {
        using var chain = new X509Chain { ChainPolicy = authorities.Policy() };
        chain.ChainPolicy.VerificationTime = now.LocalDateTime;
        chain.ChainPolicy.ApplicationPolicy.Add(ServerAuthentication);
        chain.ChainPolicy.ApplicationPolicy.Add(ClientAuthentication);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        var problem = authorities.ProblemWith(chain, chain.Build(leaf));
        var path = authorities.PathToTrustedCa(chain);
        if (problem is not null)
            problem = path.Length == 0 ? problem + MissingIssuerAdvice : Diagnose(path, chain, now) ?? problem;
        // MinBy does not return null: the sequence is never empty.
        return (problem, path.DefaultIfEmpty(leaf).MinBy(static c => c.NotAfter)!);
    }

    /// <summary>
    /// Describes a defect that would make every client reject the certificate, and its fix. Returns null if there is
    /// none.
    /// </summary>
    /// <param name="now">The time at which it must be valid; null to skip the date check.</param>
    internal static string? ProblemForClients(X509Certificate2 leaf, DateTimeOffset? now)
    {
        if (now is { } time && ValidityProblem([leaf], time) is { } problem)
            return problem;
        var usages = leaf
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .FirstOrDefault()
            ?.EnhancedKeyUsages.Cast<Oid>();
        return
            usages is null
            || usages.Any(static usage => usage.Value == ServerAuthentication.Value || usage.Value == AnyUsage)
            ? null
            : "its extended key usage does not allow server authentication; issue it with extendedKeyUsage = serverAuth";
    }

    /// <summary>Diagnoses common mistakes and suggests a fix for each.</summary>
    private static string? Diagnose(X509Certificate2[] path, X509Chain chain, DateTimeOffset now)
    {
        if (ValidityProblem(path, now) is { } problem)
            return problem;
        return chain.ChainStatus.Any(static s => s.Status == X509ChainStatusFlags.NotValidForUsage)
            ? "its extended key usage does not allow both server and client authentication, and a broker needs both; issue it with extendedKeyUsage = serverAuth, clientAuth"
            : null;
    }

    private static string? ValidityProblem(X509Certificate2[] path, DateTimeOffset now)
    {
        if (path.FirstOrDefault(c => now > c.NotAfter) is { } expired)
        {
            return $"{NameOf(expired, path)} expired on {FormatTime(expired.NotAfter)}; renew it";
        }

        if (path.FirstOrDefault(c => now < c.NotBefore) is { } early)
        {
            return $"{NameOf(early, path)} is not valid before {FormatTime(early.NotBefore)}, and this machine's clock reads {FormatTime(now.UtcDateTime)}; correct the clock or wait";
        }

        return null;
    }

    private static string NameOf(X509Certificate2 certificate, X509Certificate2[] path) =>
        ReferenceEquals(certificate, path[0]) ? "it" : $"the certificate of its CA {certificate.Subject}";

    private static string FormatTime(DateTime time) =>
        time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}

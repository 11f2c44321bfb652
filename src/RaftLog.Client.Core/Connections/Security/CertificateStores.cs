using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client.Connections.Security;

/// <summary>Searches an <see cref="X509Store"/>.</summary>
internal static class CertificateStores
{
    internal const string CaStoreName = "Root";
    internal const string ClientStoreName = "My";

    /// <summary>
    /// Returns the newest valid matching certificate that has a private key, so that a renewed certificate can be
    /// installed beside the old one.
    /// </summary>
    /// <exception cref="CryptographicException">No usable certificate matches.</exception>
    internal static X509Certificate2 FindClientCertificate(CertificateStoreOptions options)
    {
        var withKeys = Find(options, ClientStoreName).Where(static c => c.HasPrivateKey).ToList();
        if (withKeys.Count == 0)
            throw new CryptographicException("the matching certificate has no private key");

        // Use the system clock, because the TLS handshake also validates certificates against it.
        var now = DateTime.Now;
        return withKeys.Where(c => c.NotBefore <= now && now <= c.NotAfter).MaxBy(static c => c.NotBefore)
            ?? throw new CryptographicException("the matching certificate has expired, or is not valid yet");
    }

    /// <summary>Returns all matching certificates.</summary>
    /// <exception cref="CryptographicException">No certificate matches, or the store cannot be opened.</exception>
    internal static X509Certificate2Collection Find(CertificateStoreOptions options, string defaultName)
    {
        using var store = new X509Store(
            options.Name ?? defaultName,
            options.Location,
            OpenFlags.ReadOnly | OpenFlags.OpenExistingOnly
        );
        var (matches, thumbprint) = (new X509Certificate2Collection(), options.ThumbprintDigits);
        foreach (var certificate in store.Certificates)
        {
            string[] names = thumbprint is null
                ? [certificate.Subject, certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)]
                : [certificate.Thumbprint, certificate.GetCertHashString(HashAlgorithmName.SHA256)];
            if (names.Contains(thumbprint ?? options.Subject, StringComparer.OrdinalIgnoreCase))
                matches.Add(certificate);
            else
                certificate.Dispose();
        }

        if (matches.Count > 0)
            return matches;
        throw new CryptographicException(
            $"it holds no certificate with {(thumbprint is null ? $"the subject '{options.Subject}'" : $"the thumbprint {thumbprint}")}"
        );
    }

    internal static string Describe(CertificateStoreOptions options, string defaultName) =>
        $"the store {options.Location}/{options.Name ?? defaultName}";
}

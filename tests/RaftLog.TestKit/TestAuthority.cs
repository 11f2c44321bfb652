using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.TestKit;

/// <summary>A root or intermediate CA that issues test certificates.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly X509Certificate2 _certificate;
    private byte _serial;

    internal TestAuthority(string name, TestAuthority? issuer = null, int daysLeft = 3000)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-30), DateTimeOffset.UtcNow.AddDays(daysLeft));

        // The serial number is constant, because a forged CA would copy it.
        using var bare = request.Create(
            issuer?._certificate.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer?._certificate.GetECDsaPrivateKey() ?? key),
            from,
            until,
            [7]
        );
        _certificate = bare.CopyWithPrivateKey(key);
    }

    internal string Pem => _certificate.ExportCertificatePem();

    /// <summary>The authority's own certificate and key.</summary>
    // The certificate was created with a private key.
    internal (string Certificate, string Key) Self =>
        (Pem, _certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());

    public void Dispose() => _certificate.Dispose();

    /// <summary>A certificate and its key, as PEM.</summary>
    /// <param name="name">The subject name.</param>
    /// <param name="from">Its first day, counted from today.</param>
    /// <param name="until">Its last day, counted from today.</param>
    /// <param name="usages">Its extended key usage; null for none, which allows all.</param>
    /// <param name="issuerAddress">The AIA URL of the issuer's certificate.</param>
    /// <param name="extension">One more extension.</param>
    internal (string Certificate, string Key) Issue(
        string name,
        int from = -20,
        int until = 1000,
        string[]? usages = null,
        string? issuerAddress = null,
        X509Extension? extension = null
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        if (usages is not null)
            request.CertificateExtensions.Add(
                new X509EnhancedKeyUsageExtension([.. usages.Select(static usage => new Oid(usage))], critical: false)
            );
        if (extension is not null)
            request.CertificateExtensions.Add(extension);
        if (issuerAddress is not null)
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [issuerAddress]));
        return (Sign(_certificate, request, from, until, [1, ++_serial]), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>A certificate, as PEM, for a public key of any algorithm.</summary>
    internal string IssueForKey(PublicKey key) =>
        Sign(
            _certificate,
            new CertificateRequest(new X500DistinguishedName("CN=any"), key, HashAlgorithmName.SHA256),
            -1,
            1,
            [1, ++_serial]
        );

    /// <summary>A revocation list that names these certificates, as PEM.</summary>
    internal string Revoke(params string[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var pem in certificates)
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            list.AddEntry(certificate);
        }

        return PemEncoding.WriteString(
            "X509 CRL",
            list.Build(_certificate, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256)
        );
    }

    /// <summary>Issues a certificate signed by the given certificate and key, even if the issuer is not a CA.</summary>
    internal static (string Certificate, string Key) IssueWith((string Certificate, string Key) issuer, string name)
    {
        using var certificate = X509Certificate2.CreateFromPem(issuer.Certificate, issuer.Key);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return (
            Sign(certificate, new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256), -1, 1, [9]),
            key.ExportPkcs8PrivateKeyPem()
        );
    }

    private static string Sign(X509Certificate2 issuer, CertificateRequest request, int from, int until, byte[] serial)
    {
        var signer = X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!); // an issuer has a key
        using var certificate = request.Create(
            issuer.SubjectName,
            signer,
            DateTimeOffset.UtcNow.AddDays(from),
            DateTimeOffset.UtcNow.AddDays(until),
            serial
        );
        return certificate.ExportCertificatePem();
    }
}

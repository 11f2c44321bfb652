using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.TestKit;

/// <summary>A root or intermediate CA that issues test certificates.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly X509Certificate2 _certificate;
    private byte _serial;

    /// <param name="name">The common name.</param>
    /// <param name="issuer">The parent CA; null for a root.</param>
    /// <param name="daysLeft">Its last day, counted from today.</param>
    /// <param name="serial">Its serial number. The default is constant, because a forged CA would copy it.</param>
    internal TestAuthority(string name, TestAuthority? issuer = null, int daysLeft = 3000, byte[]? serial = null)
    {
        var isAuthority = new X509BasicConstraintsExtension(true, false, 0, true);
        Self = Create(issuer?._certificate, name, -30, daysLeft, serial ?? [7], isAuthority);
        _certificate = X509Certificate2.CreateFromPem(Self.Certificate, Self.Key);
    }

    internal string Pem => Self.Certificate;

    /// <summary>The authority's own certificate and key.</summary>
    internal (string Certificate, string Key) Self { get; }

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
    ) =>
        Create(
            _certificate,
            name,
            from,
            until,
            [1, ++_serial],
            usages is null
                ? null
                : new X509EnhancedKeyUsageExtension([.. usages.Select(static u => new Oid(u))], critical: false),
            extension,
            issuerAddress is null ? null : new X509AuthorityInformationAccessExtension(null, [issuerAddress])
        );

    /// <summary>A certificate, as PEM, for a public key of any algorithm.</summary>
    internal string IssueForKey(PublicKey key) =>
        Sign(
            _certificate.SubjectName,
            _certificate.GetECDsaPrivateKey()!, // created with a key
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
        return Create(certificate, name, -1, 1, [9]);
    }

    /// <summary>A self-signed certificate that is not a CA, and its key. Its days are counted from today.</summary>
    internal static (string Certificate, string Key) SelfSigned(
        string name,
        int from,
        int until,
        X509Extension? extension = null
    ) => Create(issuer: null, name, from, until, RandomSerial(), extension);

    internal static byte[] RandomSerial() => [1, .. RandomNumberGenerator.GetBytes(8)];

    /// <summary>The subject alternative names for DNS names and IP addresses.</summary>
    internal static X509Extension HostNames(params string[] hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }

    /// <summary>
    /// Loads a certificate for a TLS handshake. It passes through PKCS#12, because SChannel on Windows cannot use the
    /// ephemeral key of a certificate that was read from PEM.
    /// </summary>
    internal static X509Certificate2 Load((string Certificate, string Key) pem)
    {
        using var ephemeral = X509Certificate2.CreateFromPem(pem.Certificate, pem.Key);
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
    }

    private static (string Certificate, string Key) Create(
        X509Certificate2? issuer,
        string name,
        int from,
        int until,
        byte[] serial,
        params X509Extension?[] extensions
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        foreach (var extension in extensions.OfType<X509Extension>())
            request.CertificateExtensions.Add(extension);
        return (
            Sign(issuer?.SubjectName ?? request.SubjectName, issuerKey ?? key, request, from, until, serial),
            key.ExportPkcs8PrivateKeyPem()
        );
    }

    private static string Sign(
        X500DistinguishedName issuer,
        ECDsa issuerKey,
        CertificateRequest request,
        int from,
        int until,
        byte[] serial
    )
    {
        using var certificate = request.Create(
            issuer,
            X509SignatureGenerator.CreateForECDsa(issuerKey),
            DateTimeOffset.UtcNow.AddDays(from),
            DateTimeOffset.UtcNow.AddDays(until),
            serial
        );
        return certificate.ExportCertificatePem();
    }
}

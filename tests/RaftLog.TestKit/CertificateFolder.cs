using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.TestKit;

/// <summary>A test CA and its issued certificates, stored in a temporary directory.</summary>
internal sealed class CertificateFolder : IDisposable
{
    internal const string Password = "the key's own";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-client-tls-");
    private readonly X509Certificate2 _authority;
    private byte _serial;

    internal CertificateFolder()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Test authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-3), DateTimeOffset.UtcNow.AddDays(3));
        CaFile = Write("ca.pem", _authority.ExportCertificatePem());
    }

    /// <summary>The path of the CA certificate.</summary>
    internal string CaFile { get; }

    /// <summary>Issues a certificate for the hosts, and writes it with its private key to one PEM file.</summary>
    /// <param name="name">The file's name.</param>
    /// <param name="hosts">Names or addresses.</param>
    internal string Issue(string name, params string[] hosts)
    {
        using var certificate = Create(name, hosts);
        using var key = certificate.GetECDsaPrivateKey()!; // created with a key
        return Write($"{name}.pem", key.ExportPkcs8PrivateKeyPem() + "\n" + certificate.ExportCertificatePem());
    }

    /// <summary>Issues a certificate with a separate key file, encrypted with <see cref="Password"/>.</summary>
    internal (string Certificate, string Key) IssueEncrypted(string name)
    {
        using var certificate = Create(name, []);
        using var key = certificate.GetECDsaPrivateKey()!; // created with a key
        var encrypted = key.ExportEncryptedPkcs8PrivateKeyPem(
            Password,
            new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 10_000)
        );
        return (Write($"{name}.crt", certificate.ExportCertificatePem()), Write($"{name}.key", encrypted));
    }

    /// <summary>Issues a certificate as a PKCS#12 file, protected by <see cref="Password"/>.</summary>
    internal string IssuePkcs12(string name)
    {
        using var certificate = Create(name, []);
        var path = Path.Combine(_folder.FullName, $"{name}.p12");
        File.WriteAllBytes(path, certificate.Export(X509ContentType.Pkcs12, Password));
        return path;
    }

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    private X509Certificate2 Create(string name, string[] hosts)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        if (hosts.Length > 0)
            request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(
            _authority,
            DateTimeOffset.UtcNow.AddDays(-2),
            DateTimeOffset.UtcNow.AddDays(2),
            [1, ++_serial]
        );
        return certificate.CopyWithPrivateKey(key);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}

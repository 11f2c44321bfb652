using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.TestKit;

/// <summary>A <see cref="TestAuthority"/> and its issued certificates, as files in a temporary directory.</summary>
internal sealed class CertificateFolder : IDisposable
{
    internal const string Password = "the key's own";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-client-tls-");
    private readonly TestAuthority _authority = new(
        "Test authority",
        daysLeft: 3,
        serial: TestAuthority.RandomSerial()
    );

    internal CertificateFolder() => CaFile = Write("ca.pem", _authority.Pem);

    /// <summary>The path of the CA certificate.</summary>
    internal string CaFile { get; }

    /// <summary>Issues a certificate for the hosts, and writes it with its private key to one PEM file.</summary>
    /// <param name="name">The file's name.</param>
    /// <param name="hosts">Names or addresses.</param>
    internal string Issue(string name, params string[] hosts)
    {
        var (certificate, key) = Create(name, hosts);
        return Write($"{name}.pem", $"{key}\n{certificate}");
    }

    /// <summary>Issues a certificate for the hosts, as an object for a TLS handshake.</summary>
    internal X509Certificate2 IssueLoaded(string name, params string[] hosts) =>
        TestAuthority.Load(Create(name, hosts));

    /// <summary>Issues a certificate with a separate key file, encrypted with <see cref="Password"/>.</summary>
    internal (string Certificate, string Key) IssueEncrypted(string name)
    {
        var pem = Create(name, []);
        using var key = ECDsa.Create();
        key.ImportFromPem(pem.Key);
        var encrypted = key.ExportEncryptedPkcs8PrivateKeyPem(
            Password,
            new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 10_000)
        );
        return (Write($"{name}.crt", pem.Certificate), Write($"{name}.key", encrypted));
    }

    /// <summary>Issues a certificate as a PKCS#12 file, protected by <see cref="Password"/>.</summary>
    internal string IssuePkcs12(string name)
    {
        var pem = Create(name, []);
        using var certificate = X509Certificate2.CreateFromPem(pem.Certificate, pem.Key);
        var path = Path.Combine(_folder.FullName, $"{name}.p12");
        File.WriteAllBytes(path, certificate.Export(X509ContentType.Pkcs12, Password));
        return path;
    }

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    private (string Certificate, string Key) Create(string name, string[] hosts) =>
        _authority.Issue(name, from: -2, until: 2, extension: hosts.Length > 0 ? TestAuthority.HostNames(hosts) : null);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}

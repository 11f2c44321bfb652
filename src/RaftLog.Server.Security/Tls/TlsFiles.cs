using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RaftLog.Primitives;

namespace RaftLog.Server.Security.Tls;

/// <summary>The files of a <see cref="TlsIdentity"/>. Errors name the file's configuration key and path.</summary>
/// <param name="section">The section of the configuration that names them.</param>
/// <param name="certificate">
/// A PEM file with this broker's certificate followed by its intermediates, or a PKCS#12 file that includes the key.
/// </param>
/// <param name="key">The PEM private key; null if it is in the certificate file.</param>
/// <param name="ca">A PEM file of trusted CAs; null for none.</param>
internal sealed class TlsFiles(string section, string certificate, string? key, string? ca)
{
    /// <summary>The section of the configuration that names the files.</summary>
    internal string Section => section;

    /// <summary>A file with the password of the key; null for none.</summary>
    internal string? PasswordFile { get; init; }

    /// <summary>A file of revoked certificates; null for none.</summary>
    internal string? RevokedFile { get; init; }

    /// <summary>
    /// True for a certificate presented to clients, whose trust stores are unknown. False for one presented to brokers,
    /// which trust the configured CAs.
    /// </summary>
    internal bool IsForClients { get; init; }

    /// <summary>The certificate's audience, for log messages.</summary>
    internal string Audience => IsForClients ? "clients" : "other brokers";

    /// <summary>
    /// Hashes the files' current contents. Each file is hashed separately, so that moving a certificate from one file
    /// to the next is a change.
    /// </summary>
    /// <exception cref="TlsFileException">A file cannot be read.</exception>
    internal byte[] Digest()
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        ReadOnlySpan<(string, string?)> all =
        [
            ("certificate", certificate),
            ("key", key),
            ("passwordFile", PasswordFile),
            ("ca", ca),
            ("revoked", RevokedFile),
        ];
        foreach (var (name, path) in all)
        {
            if (path is not null)
                digest.AppendData(SHA256.HashData(ReadOrThrow(name, path, File.ReadAllBytes)));
        }

        return digest.GetHashAndReset();
    }

    /// <summary>Reads and validates the files.</summary>
    /// <exception cref="TlsFileException">A file is unreadable or invalid.</exception>
    internal TlsCredentials Read(DateTimeOffset now) => Read(now, areDatesChecked: true);

    /// <summary>
    /// Like <see cref="Read(DateTimeOffset)"/>, but ignores the validity dates of a client-facing certificate. An
    /// expired certificate must not prevent startup, because the broker's other listeners, replicas and votes do not
    /// depend on that certificate.
    /// </summary>
    /// <exception cref="TlsFileException">A file is unreadable or invalid.</exception>
    internal TlsCredentials ReadAtStart(DateTimeOffset now) => Read(now, areDatesChecked: !IsForClients);

    private TlsCredentials Read(DateTimeOffset now, bool areDatesChecked)
    {
        var revoked = RevokedFile is null ? null : ReadOrThrow("revoked", RevokedFile, RevocationList.Read);
        var authorities = ca is null
            ? null
            : new TrustedAuthorities(ca, ReadOrThrow("ca", ca, CertificateReader.ReadPem), revoked);
        var (leaf, chain) = ReadLocalCertificate();
        var (problem, firstToExpire) =
            IsForClients || authorities is null
                ? (LocalCertificateValidator.ProblemForClients(leaf, areDatesChecked ? now : null), leaf)
                : LocalCertificateValidator.Check(leaf, chain, authorities, now);
        if (problem is not null)
            throw Unusable("certificate", certificate, problem);
        leaf = CertificateLoader.WithStoredKey(leaf);
        var trust = IsForClients ? authorities?.ToAdvertise() : null;
        return new TlsCredentials(
            SslStreamCertificateContext.Create(leaf, chain, offline: true, trust),
            authorities,
            firstToExpire
        );
    }

    private (X509Certificate2 Own, X509Certificate2Collection Chain) ReadLocalCertificate()
    {
        var password = PasswordFile is null
            ? null
            : ReadOrThrow("passwordFile", PasswordFile, static path => File.ReadAllText(path).Trim());
        if (ReadOrThrow("certificate", certificate, CertificateReader.IsPkcs12))
        {
            if (key is not null)
                throw Unusable(
                    "key",
                    key,
                    $"{certificate} is a PKCS#12 file and already contains the key; remove this setting"
                );
            return ReadOrThrow("certificate", certificate, path => CertificateReader.ReadPkcs12(path, password));
        }

        var chain = ReadOrThrow("certificate", certificate, CertificateReader.ReadPem);
        chain.RemoveAt(0);
        return (
            ReadOrThrow(key is null ? "certificate" : "key", key ?? certificate, path =>
                CertificateReader.ReadPemWithKey(certificate, path, password)
            ),
            chain
        );
    }

    private T ReadOrThrow<T>(string name, string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (CertificateLoader.IsLoadFailure(e))
        {
            throw Unusable(name, path, e.Message, e);
        }
    }

    private TlsFileException Unusable(string name, string path, string why, Exception? cause = null) =>
        name is "key" or "passwordFile" && SecretFile.MayBeSecret(path)
            ? new($"{section}.{name}", SecretFile.NoSuchFile)
            : new($"{section}.{name}", $"{path} cannot be used: {why}", cause);
}

using System.Net.Security;
using System.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Loads the certificates that <see cref="TlsOptions"/> name, from files, PEM text, objects or a store. An error names the option, and never quotes
/// PEM text. The application's certificate objects are never disposed.
/// </summary>
internal static class TlsFiles
{
    private const string PemText = "the PEM text";

    /// <param name="options">The options, with the results of their providers.</param>
    /// <param name="path">The options' path within the client options, for error messages.</param>
    /// <exception cref="TlsFileException">The source cannot be read, or holds no certificate.</exception>
    internal static TlsTrust ReadTrust(TlsOptions options, string path = "Tls")
    {
        if (options.CaFile is { } file) return Trust(nameof(options.CaFile), file, () => ReadCertificates(File.ReadAllText(file)));
        if (options.CaPem is { } pem) return Trust(nameof(options.CaPem), PemText, () => ReadCertificates(Unescape(pem)));
        if (options.CaStore is { } store)
        {
            const string Name = CertificateStores.CaStoreName;
            return Trust(nameof(options.CaStore), CertificateStores.Describe(store, Name), () => CertificateStores.Find(store, Name));
        }

        if (options.CaCertificates is not { } given) return new TlsTrust(null, null, $"{path}.{nameof(options.CaFile)}");
        return Trust(options.CaProvider is null ? nameof(options.CaCertificates) : nameof(options.CaProvider), "the given collection", () => given);

        TlsTrust Trust(string option, string source, Func<X509Certificate2Collection> read) =>
            new(Reading($"{path}.{option}", source, read), source, $"{path}.{option}");
    }

    /// <summary>Loads the client certificate with its key and chain. Returns null if none is configured.</summary>
    /// <exception cref="TlsFileException">The source is unreadable or invalid.</exception>
    internal static SslStreamCertificateContext? ReadOwn(TlsOptions options)
    {
        if (options.CertificateFile is { } file) return Own(nameof(options.CertificateFile), file, () => ReadFile(file, options));
        if (options.CertificatePem is { } pem)
            return Own(nameof(options.CertificatePem), PemText, () => ReadPem(Unescape(pem), Unescape(options.KeyPem ?? pem), "the key", options.KeyPassword));
        if (options.CertificateStore is { } store)
        {
            var source = CertificateStores.Describe(store, CertificateStores.ClientStoreName);
            return Own(nameof(options.CertificateStore), source, () => (CertificateStores.FindClientCertificate(store), []));
        }

        if (options.Certificate is not { } given) return null;
        return Own(options.CertificateProvider is null ? nameof(options.Certificate) : nameof(options.CertificateProvider), "the given certificate", () =>
            given.HasPrivateKey ? (WithStoredKey(given), []) : throw new CryptographicException("it has no private key"));

        SslStreamCertificateContext Own(string option, string source, Func<(X509Certificate2, X509Certificate2Collection)> read) =>
            Reading($"Tls.{option}", source, () =>
            {
                var (own, others) = read();
                if (options.IntermediateCertificates is { } intermediates) others.AddRange(intermediates);
                return SslStreamCertificateContext.Create(own, others, offline: true);
            });
    }

    /// <summary>Environment variables often hold line breaks as <c>\n</c>. PEM itself has no backslashes.</summary>
    private static string Unescape(string pem) => pem.Replace("\\r", "", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal);

    private static (X509Certificate2 Own, X509Certificate2Collection Others) ReadFile(string path, TlsOptions options)
    {
        var text = File.ReadAllText(path);
        if (!text.Contains(TlsOptions.PemStart, StringComparison.Ordinal)) return ReadPkcs12(path, options.KeyPassword);
        return ReadPem(text, options.KeyFile is null ? text : File.ReadAllText(options.KeyFile), $"the key in {options.KeyFile ?? path}", options.KeyPassword);
    }

    private static (X509Certificate2 Own, X509Certificate2Collection Others) ReadPem(string certificates, string key, string keyName, string? password)
    {
        var others = ReadCertificates(certificates);
        others.RemoveAt(0);
        var isEncrypted = key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        if (isEncrypted && password is null) throw new CryptographicException($"{keyName} is encrypted: set Tls.KeyPassword");
        var own = isEncrypted ? X509Certificate2.CreateFromEncryptedPem(certificates, key, password) : X509Certificate2.CreateFromPem(certificates, key);
        return (WithStoredKey(own), others);
    }

    private static (X509Certificate2 Own, X509Certificate2Collection Others) ReadPkcs12(string path, string? password)
    {
        var all = X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        var own = all.FirstOrDefault(static c => c.HasPrivateKey) ?? throw new CryptographicException("it holds no private key");
        all.Remove(own);
        return (own, all);
    }

    /// <summary>TLS on Windows cannot use a key that is only in memory.</summary>
    private static X509Certificate2 WithStoredKey(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows()) return certificate;
        try
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        }
        catch (CryptographicException)
        {
            // A key that cannot be exported is usually in a store already.
            return certificate;
        }
    }

    private static X509Certificate2Collection ReadCertificates(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("it holds no certificate in PEM form");
    }

    private static T Reading<T>(string option, string source, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SecurityException or CryptographicException or ArgumentException
            or NotSupportedException)
        {
            throw new TlsFileException($"{option}: {source} cannot be used: {e.Message.TrimEnd('.')}.", e);
        }
    }
}

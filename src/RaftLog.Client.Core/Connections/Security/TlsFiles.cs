using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Loads the certificates that <see cref="TlsOptions"/> name, from files, PEM text, objects or a store. An error names
/// the option, and never quotes PEM text. The application's certificate objects are never disposed.
/// </summary>
internal static class TlsFiles
{
    private const string PemText = "the PEM text";

    /// <param name="options">The options, with the results of their providers.</param>
    /// <param name="path">The options' path within the client options, for error messages.</param>
    /// <exception cref="TlsFileException">The source cannot be read, or holds no certificate.</exception>
    internal static TlsTrust ReadTrust(TlsOptions options, string path = "Tls")
    {
        if (options.CaFile is { } file)
            return Trust(nameof(options.CaFile), file, () => CertificateLoader.LoadPem(File.ReadAllText(file)));
        if (options.CaPem is { } pem)
            return Trust(nameof(options.CaPem), PemText, () => CertificateLoader.LoadPem(Unescape(pem)));
        if (options.CaStore is { } store)
        {
            const string Name = CertificateStores.CaStoreName;
            return Trust(nameof(options.CaStore), CertificateStores.Describe(store, Name), () =>
                CertificateStores.Find(store, Name)
            );
        }

        if (options.CaCertificates is not { } given)
            return new TlsTrust(null, null, $"{path}.{nameof(options.CaFile)}");
        return Trust(
            options.CaProvider is null ? nameof(options.CaCertificates) : nameof(options.CaProvider),
            "the given collection",
            () => given
        );

        TlsTrust Trust(string option, string source, Func<X509Certificate2Collection> read) =>
            new(ReadOrThrow($"{path}.{option}", source, read), source, $"{path}.{option}");
    }

    /// <summary>Loads the client certificate with its key and chain. Returns null if none is configured.</summary>
    /// <exception cref="TlsFileException">The source is unreadable or invalid.</exception>
    internal static SslStreamCertificateContext? ReadClientCertificate(TlsOptions options)
    {
        if (options.CertificateFile is { } file)
            return Own(nameof(options.CertificateFile), file, () => ReadFile(file, options));
        if (options.CertificatePem is { } pem)
            return Own(nameof(options.CertificatePem), PemText, () =>
                ReadPem(Unescape(pem), Unescape(options.KeyPem ?? pem), "the key", options.KeyPassword)
            );
        if (options.CertificateStore is { } store)
        {
            var source = CertificateStores.Describe(store, CertificateStores.ClientStoreName);
            return Own(nameof(options.CertificateStore), source, () =>
                (CertificateStores.FindClientCertificate(store), [])
            );
        }

        if (options.Certificate is not { } given)
            return null;
        return Own(
            options.CertificateProvider is null ? nameof(options.Certificate) : nameof(options.CertificateProvider),
            "the given certificate",
            () =>
                given.HasPrivateKey
                    ? (CertificateLoader.WithStoredKey(given), [])
                    : throw new CryptographicException("it has no private key")
        );

        SslStreamCertificateContext Own(
            string option,
            string source,
            Func<(X509Certificate2, X509Certificate2Collection)> read
        ) => ReadOrThrow($"Tls.{option}", source, () =>
            {
                var (leaf, chain) = read();
                if (options.IntermediateCertificates is { } intermediates)
                    chain.AddRange(intermediates);
                return SslStreamCertificateContext.Create(leaf, chain, offline: true);
            });
    }

    /// <summary>Environment variables often hold line breaks as <c>\n</c>. PEM itself has no backslashes.</summary>
    private static string Unescape(string pem) =>
        pem.Replace("\\r", "", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal);

    private static (X509Certificate2 Own, X509Certificate2Collection Others) ReadFile(string path, TlsOptions options)
    {
        var text = File.ReadAllText(path);
        if (!text.Contains(TlsOptions.PemStart, StringComparison.Ordinal))
            return CertificateLoader.LoadPkcs12(File.ReadAllBytes(path), options.KeyPassword);
        return ReadPem(
            text,
            options.KeyFile is null ? text : File.ReadAllText(options.KeyFile),
            $"the key in {options.KeyFile ?? path}",
            options.KeyPassword
        );
    }

    private static (X509Certificate2 Own, X509Certificate2Collection Others) ReadPem(
        string certificates,
        string key,
        string keyName,
        string? password
    )
    {
        var chain = CertificateLoader.LoadPem(certificates);
        chain.RemoveAt(0);
        if (password is null && CertificateLoader.IsEncryptedKey(key))
            throw new CryptographicException($"{keyName} is encrypted: set Tls.KeyPassword");
        return (CertificateLoader.WithStoredKey(CertificateLoader.LoadPemWithKey(certificates, key, password)), chain);
    }

    private static T ReadOrThrow<T>(string option, string source, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (CertificateLoader.IsLoadFailure(e))
        {
            throw new TlsFileException($"{option}: {source} cannot be used: {e.Message.TrimEnd('.')}.", e);
        }
    }
}

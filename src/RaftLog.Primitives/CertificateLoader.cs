using System.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Primitives;

/// <summary>
/// Loads TLS certificates and keys from the contents of PEM and PKCS#12 files, for the client and the broker. Error
/// messages are worded to follow "FILE cannot be used:".
/// </summary>
public static class CertificateLoader
{
    /// <summary>Loads all certificates in PEM text. Throws if there are none.</summary>
    /// <param name="pem">The text.</param>
    /// <param name="advice">Appended to the error message if there is no certificate.</param>
    public static X509Certificate2Collection LoadPem(string pem, string advice = "")
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return certificates.Count > 0
            ? certificates
            : throw new CryptographicException($"it holds no certificate in PEM form{advice}");
    }

    /// <summary>True if the text contains an encrypted PKCS#8 key.</summary>
    public static bool IsEncryptedKey(string pem) =>
        pem.Contains("-----BEGIN ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal);

    /// <summary>
    /// Loads the first certificate with its private key. Ignores the password if the key is not encrypted.
    /// </summary>
    public static X509Certificate2 LoadPemWithKey(string certificatePem, string keyPem, string? password) =>
        password is not null && IsEncryptedKey(keyPem)
            ? X509Certificate2.CreateFromEncryptedPem(certificatePem, keyPem, password)
            : X509Certificate2.CreateFromPem(certificatePem, keyPem);

    /// <summary>
    /// Loads PKCS#12 data. Returns the certificate that has a private key, and the remaining certificates.
    /// </summary>
    public static (X509Certificate2 Leaf, X509Certificate2Collection Chain) LoadPkcs12(byte[] data, string? password)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(data, password);
        var leaf = all.FirstOrDefault(static c => c.HasPrivateKey)
            ?? throw new CryptographicException("it holds no private key");
        all.Remove(leaf);
        return (leaf, all);
    }

    /// <summary>On Windows, reimports the certificate, because Schannel rejects ephemeral keys.</summary>
    public static X509Certificate2 WithStoredKey(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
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

    /// <summary>True if the exception means that a certificate source is unreadable or invalid.</summary>
    public static bool IsLoadFailure(Exception exception) =>
        exception
            is IOException
                or UnauthorizedAccessException
                or SecurityException
                or CryptographicException
                or ArgumentException
                or NotSupportedException;
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RaftLog.Primitives;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// Reads certificates and keys from files, with specific error messages. .NET uses the same message for many different
/// faults.
/// </summary>
internal static class CertificateReader
{
    private const string ConversionAdvice = "; openssl x509 -in FILE -out NEWFILE converts other formats";
    private const string JavaKeystore =
        "it is a Java keystore (JKS); keytool -importkeystore -srckeystore FILE -destkeystore NEWFILE -deststoretype PKCS12 converts it to PKCS#12";

    private const byte AsnSequence = 0x30; // the first byte of a DER file
    private const int WrongPassword = unchecked((int)0x80070056); // ERROR_INVALID_PASSWORD

    private static readonly Dictionary<string, string> UnsupportedAlgorithms = new(StringComparer.Ordinal)
    {
        ["1.3.101.112"] = "Ed25519",
        ["1.3.101.113"] = "Ed448",
        ["1.2.840.113549.1.1.10"] = "RSA-PSS",
    };

    /// <summary>The encoded OID 1.3.6.1.4.1.11591.4.11.</summary>
    private static ReadOnlySpan<byte> ScryptOid => [0x06, 0x09, 0x2b, 0x06, 0x01, 0x04, 0x01, 0xda, 0x47, 0x04, 0x0b];

    private static ReadOnlySpan<byte> JavaKeystoreStart => [0xfe, 0xed, 0xfe, 0xed];

    /// <summary>True when the file is PKCS#12, which holds the key as well.</summary>
    internal static bool IsPkcs12(string path)
    {
        var bytes = File.ReadAllBytes(path);
        if (bytes.AsSpan().StartsWith(JavaKeystoreStart))
            throw new CryptographicException(JavaKeystore);
        return bytes is [AsnSequence, ..] && X509Certificate2.GetCertContentType(bytes) == X509ContentType.Pkcs12;
    }

    /// <summary>Reads all certificates in a PEM file. Throws if there are none.</summary>
    internal static X509Certificate2Collection ReadPem(string path) =>
        CertificateLoader.LoadPem(File.ReadAllText(path), ConversionAdvice);

    /// <summary>Reads a PEM file's first certificate with its private key, which may be in the same file.</summary>
    internal static X509Certificate2 ReadPemWithKey(string certificate, string key, string? password)
    {
        var text = File.ReadAllText(key);
        var certificates = ReadPem(certificate);
        if (UnsupportedAlgorithms.TryGetValue(certificates[0].GetKeyAlgorithm(), out var algorithm))
            throw new CryptographicException(
                $"the certificate has an {algorithm} key, which is not supported; issue one with an RSA or ECDSA key"
            );
        var keyPassword = CertificateLoader.IsEncryptedKey(text) ? password : null;
        if (WithKey(certificates[0], text, keyPassword) is { } leaf)
            return leaf;
        throw new CryptographicException(
            certificates.Skip(1).FirstOrDefault(other => WithKey(other, text, keyPassword) is not null) is { } later
                ? $"it belongs to {later.Subject}, which is not the first certificate in {certificate}; put the broker's own certificate first"
            : UsesScrypt(text)
                ? "it is encrypted with scrypt, which is not supported; openssl pkcs8 -topk8 -in FILE -out NEWFILE encrypts it with PBKDF2"
            : keyPassword is not null
                ? "its password is not the one in passwordFile, or it is not the key of the certificate"
            : text.Contains("ENCRYPTED", StringComparison.Ordinal)
                ? "it is encrypted; openssl pkey -in FILE -out NEWFILE decrypts it"
            : text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
                ? $"it is not the key of the certificate in {certificate}"
            : "it holds no private key in PEM form"
        );
    }

    /// <summary>
    /// Reads a PKCS#12 file. Returns the certificate that has a private key, and the remaining certificates.
    /// </summary>
    internal static (X509Certificate2 Own, X509Certificate2Collection Others) ReadPkcs12(string path, string? password)
    {
        try
        {
            return CertificateLoader.LoadPkcs12(File.ReadAllBytes(path), password);
        }
        catch (CryptographicException e) when (e.HResult == WrongPassword)
        {
            throw new CryptographicException(
                password is null
                    ? "it needs a password; set passwordFile to a file that contains it"
                    : "its password is not the one in passwordFile",
                e
            );
        }
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, string keyPem, string? password)
    {
        try
        {
            return CertificateLoader.LoadPemWithKey(certificate.ExportCertificatePem(), keyPem, password);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    private static bool UsesScrypt(string pem)
    {
        for (; PemEncoding.TryFind(pem, out var fields); pem = pem[fields.Location.End..])
        {
            if (pem[fields.Label] == "ENCRYPTED PRIVATE KEY")
                return Convert.FromBase64String(pem[fields.Base64Data]).AsSpan().IndexOf(ScryptOid) >= 0;
        }

        return false;
    }
}

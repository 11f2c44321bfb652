using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Security.Tls;

/// <summary>The revoked certificates, read from a PEM file of certificates or CRLs. Thread-safe.</summary>
/// <remarks>
/// Certificates are matched by issuer and serial number, not by bytes, because ECDSA signatures are malleable. CRL
/// signatures and dates are not checked: the file comes from the operator and can only deny access.
/// </remarks>
internal sealed class RevocationList
{
    private const string Begin = "-----BEGIN";
    private const string UnsupportedContent =
        "it must contain only certificates and CRLs in PEM form; openssl x509 or openssl crl, with -in FILE -out NEWFILE, converts to PEM";

    private readonly HashSet<(string Issuer, string Serial)> _revoked = [];

    private RevocationList(string file) => File = file;

    internal string File { get; }

    /// <summary>
    /// Reads the file, which may be empty or contain only comments. Every block must parse, because a skipped entry
    /// would remain trusted.
    /// </summary>
    /// <exception cref="CryptographicException">The file has corrupt or unsupported content.</exception>
    internal static RevocationList Read(string file)
    {
        var (revoked, text, blocks) = (new RevocationList(file), System.IO.File.ReadAllText(file), 0);
        for (
            var rest = text.AsSpan();
            PemEncoding.TryFind(rest, out var block);
            rest = rest[block.Location.End..], blocks++
        )
            revoked.Add(rest[block.Label], Convert.FromBase64String(rest[block.Base64Data].ToString()));
        if (blocks != text.AsSpan().Count(Begin))
            throw new CryptographicException("one of its PEM blocks is truncated or corrupt; regenerate the file");
        var isEmpty = text.Split('\n', StringSplitOptions.TrimEntries).All(static line => line is "" or ['#', ..]);
        return blocks > 0 || isEmpty ? revoked : throw new CryptographicException(UnsupportedContent);
    }

    internal bool Contains(X509Certificate2 certificate) =>
        _revoked.Contains(KeyOf(certificate.IssuerName, certificate.SerialNumberBytes.Span));

    private static (string, string) KeyOf(X500DistinguishedName issuer, ReadOnlySpan<byte> serial) =>
        (issuer.Name, Convert.ToHexString(serial));

    private void Add(ReadOnlySpan<char> label, byte[] encoded)
    {
        if (label is "CERTIFICATE")
        {
            using var certificate = X509CertificateLoader.LoadCertificate(encoded);
            _revoked.Add(KeyOf(certificate.IssuerName, certificate.SerialNumberBytes.Span));
            return;
        }

        if (label is not "X509 CRL")
            throw new CryptographicException(UnsupportedContent);
        try
        {
            AddCrl(new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence().ReadSequence());
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException("it contains a corrupt CRL; regenerate the file", e);
        }
    }

    /// <summary>
    /// Parses TBSCertList (RFC 5280 §5.1): version?, algorithm, issuer, thisUpdate, nextUpdate?, entries?, extensions?.
    /// .NET does not expose these fields.
    /// </summary>
    private void AddCrl(AsnReader list)
    {
        if (list.PeekTag() == Asn1Tag.Integer)
            list.ReadEncodedValue();
        list.ReadSequence();
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span);
        while (list.HasData && list.PeekTag() != Asn1Tag.Sequence)
            list.ReadEncodedValue();
        if (!list.HasData)
            return;
        for (var entries = list.ReadSequence(); entries.HasData; )
            _revoked.Add(KeyOf(issuer, entries.ReadSequence().ReadIntegerBytes().Span));
    }
}

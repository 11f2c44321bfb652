using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Server.Hosting.Tls;

/// <summary>
/// Certificates that are not believed although an authority has issued them, from a PEM file with the certificates themselves or with revocation lists.
/// Any thread.
/// </summary>
/// <remarks>
/// They are known by issuer and serial number, not by their bytes: whoever has a certificate signed by ECDSA can make a second valid signature of it.
/// Signatures and dates of lists are not looked at. The file is the operator's word, and can only shut clients out.
/// </remarks>
internal sealed class WithdrawnCertificates
{
    private const string Begin = "-----BEGIN";
    private const string NothingUsable =
        "it holds something else than certificates and revocation lists in PEM form; openssl x509 or openssl crl, with -in FILE -out NEWFILE, makes that form";

    private readonly HashSet<(string Issuer, string Serial)> _named = [];

    private WithdrawnCertificates(string file) => File = file;

    /// <summary>Where they are, for messages.</summary>
    internal string File { get; }

    /// <summary>Reads the file, which may be empty but for comments. All of it has to be understood: what is passed over would still be believed.</summary>
    /// <exception cref="CryptographicException">It is not.</exception>
    internal static WithdrawnCertificates Read(string file)
    {
        var (withdrawn, text, blocks) = (new WithdrawnCertificates(file), System.IO.File.ReadAllText(file), 0);
        for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var block); rest = rest[block.Location.End..], blocks++)
            withdrawn.Add(rest[block.Label], Convert.FromBase64String(rest[block.Base64Data].ToString()));
        if (blocks != text.AsSpan().Count(Begin)) throw new CryptographicException("one of its PEM blocks is cut off or damaged; write it again");
        var isEmpty = text.Split('\n', StringSplitOptions.TrimEntries).All(static line => line is "" or ['#', ..]);
        return blocks > 0 || isEmpty ? withdrawn : throw new CryptographicException(NothingUsable);
    }

    /// <summary>True for one of them.</summary>
    internal bool Contains(X509Certificate2 certificate) => _named.Contains(NameOf(certificate.IssuerName, certificate.SerialNumberBytes.Span));

    private static (string, string) NameOf(X500DistinguishedName issuer, ReadOnlySpan<byte> serial) => (issuer.Name, Convert.ToHexString(serial));

    private void Add(ReadOnlySpan<char> label, byte[] encoded)
    {
        if (label is "CERTIFICATE")
        {
            using var certificate = X509CertificateLoader.LoadCertificate(encoded);
            _named.Add(NameOf(certificate.IssuerName, certificate.SerialNumberBytes.Span));
            return;
        }

        if (label is not "X509 CRL") throw new CryptographicException(NothingUsable);
        try
        {
            AddList(new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence().ReadSequence());
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException("a revocation list in it is damaged; write it again", e);
        }
    }

    /// <summary>RFC 5280 §5.1, TBSCertList: version?, algorithm, issuer, thisUpdate, nextUpdate?, entries?, extensions?. .NET reads none of it out.</summary>
    private void AddList(AsnReader list)
    {
        if (list.PeekTag() == Asn1Tag.Integer) list.ReadEncodedValue();
        list.ReadSequence();
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span);
        while (list.HasData && list.PeekTag() != Asn1Tag.Sequence) list.ReadEncodedValue();
        if (!list.HasData) return;
        for (var entries = list.ReadSequence(); entries.HasData;) _named.Add(NameOf(issuer, entries.ReadSequence().ReadIntegerBytes().Span));
    }
}

using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Tls;

/// <summary>Reads a certificate's subject alternative names (RFC 5280 §4.2.1.6).</summary>
internal static class AlternativeName
{
    private const string ExtensionOid = "2.5.29.17";

    /// <summary>The first name of a kind; null if there is none, or the extension is malformed.</summary>
    internal static string? First(X509Certificate2 certificate, TlsPrincipalSource kind)
    {
        if (certificate.Extensions[ExtensionOid] is not { } extension)
            return null;
        var tag = new Asn1Tag(
            TagClass.ContextSpecific,
            kind switch
            {
                TlsPrincipalSource.Email => 1,
                TlsPrincipalSource.Dns => 2,
                TlsPrincipalSource.Uri => 6,
                _ => throw new ArgumentOutOfRangeException(nameof(kind)),
            }
        );
        try
        {
            var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (names.HasData && names.PeekTag() != tag)
                names.ReadEncodedValue();
            return names.HasData ? names.ReadCharacterString(UniversalTagNumber.IA5String, tag) : null;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }
}

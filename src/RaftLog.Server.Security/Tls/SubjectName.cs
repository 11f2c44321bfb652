using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// Formats a certificate subject as Kafka does (RFC 2253): <c>CN=alice,OU=eng,O=Acme,C=US</c>. ACLs refer to this text,
/// so it must match Kafka's exactly.
/// </summary>
internal static class SubjectName
{
    private const string Special = ",=+<>#;\"\\";

    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    /// <summary>Formats a distinguished name, most specific part first.</summary>
    internal static string Of(X500DistinguishedName name) =>
        string.Join(
            ',',
            name.EnumerateRelativeDistinguishedNames(reversed: true).Select(static part => TextOf(part.RawData))
        );

    private static string TextOf(ReadOnlyMemory<byte> part)
    {
        var attributes = new AsnReader(part, AsnEncodingRules.BER).ReadSetOf();
        var text = new StringBuilder();
        while (attributes.HasData)
        {
            var attribute = attributes.ReadSequence();
            if (text.Length > 0)
                text.Append('+');
            Append(text, attribute.ReadObjectIdentifier(), attribute.ReadEncodedValue());
        }

        return text.ToString();
    }

    private static void Append(StringBuilder text, string type, ReadOnlyMemory<byte> encoded)
    {
        var keyword = Keywords.GetValueOrDefault(type);
        text.Append(keyword ?? type).Append('=');
        if (keyword is not null && ValueOf(encoded) is { } value)
            Escape(text, value);
        else
            text.Append('#').Append(Convert.ToHexStringLower(encoded.Span));
    }

    /// <summary>
    /// Decodes a string value; returns null for other types. Like Java, treats every string type as UTF-8, because
    /// different text would be a different principal.
    /// </summary>
    private static string? ValueOf(ReadOnlyMemory<byte> encoded)
    {
        var reader = new AsnReader(encoded, AsnEncodingRules.BER);
        var tag = reader.PeekTag();
        var isText =
            tag.TagClass == TagClass.Universal
            && (UniversalTagNumber)tag.TagValue
                is UniversalTagNumber.UTF8String
                    or UniversalTagNumber.PrintableString
                    or UniversalTagNumber.IA5String
                    or UniversalTagNumber.BMPString
                    or UniversalTagNumber.T61String
                    or UniversalTagNumber.GeneralString;
        return isText ? Encoding.UTF8.GetString(reader.PeekContentBytes().Span) : null;
    }

    private static void Escape(StringBuilder text, string value)
    {
        var first = value.Length - value.TrimStart(' ', '\r').Length;
        var last = value.TrimEnd(' ', '\r').Length - 1;
        for (var i = 0; i < value.Length; i++)
        {
            if (Special.Contains(value[i]) || i < first || i > last)
                text.Append('\\');
            if (value[i] == '\0')
                text.Append(@"\00");
            else
                text.Append(value[i]);
        }
    }
}

using System.Text;

namespace RaftLog.Cli.Records;

/// <summary>The text encoding of a binary key or value in a template, as in <c>%v{hex}</c>.</summary>
internal sealed class FieldEncoding(string name, Func<byte[], string> encode, Func<string, byte[]> decode)
{
    private static readonly FieldEncoding[] All =
    [
        new("hex", Convert.ToHexStringLower, Convert.FromHexString),
        new("base64", Convert.ToBase64String, Convert.FromBase64String),
    ];

    private byte[] Suffix => Encoding.ASCII.GetBytes($"{{{name}}}");

    /// <summary>Consumes the encoding at the start of the text. Returns null if there is none.</summary>
    internal static FieldEncoding? ReadSuffix(ref ReadOnlySpan<byte> rest)
    {
        foreach (var encoding in All)
        {
            if (!rest.StartsWith(encoding.Suffix))
                continue;
            rest = rest[encoding.Suffix.Length..];
            return encoding;
        }

        return null;
    }

    internal byte[] Encode(byte[] bytes) => Encoding.ASCII.GetBytes(encode(bytes));

    /// <exception cref="FormatException">The text is not in this encoding.</exception>
    internal byte[] Decode(ReadOnlySpan<byte> text)
    {
        try
        {
            return decode(Encoding.Latin1.GetString(text));
        }
        catch (FormatException e)
        {
            throw new FormatException($"The key or value is not valid {name}.", e);
        }
    }
}

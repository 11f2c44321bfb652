using System.Globalization;
using System.Numerics;

namespace RaftLog.Schemas.Avro;

/// <summary>Avro's <c>decimal</c> logical type: an unscaled integer in big-endian two's complement.</summary>
internal sealed record AvroDecimal(int Precision, int Scale)
{
    /// <summary>Longer numbers are treated as plain bytes, because converting them takes quadratic time.</summary>
    internal const int DigitsMax = 1000;

    internal string Format(ReadOnlySpan<byte> bytes)
    {
        var unscaled = new BigInteger(bytes, isBigEndian: true);
        var digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(Scale + 1, '0');
        return (unscaled.Sign < 0 ? "-" : "") + (Scale == 0 ? digits : digits.Insert(digits.Length - Scale, "."));
    }

    /// <summary>Converts a JSON number. Returns null if it does not fit without rounding.</summary>
    internal byte[]? Parse(string number, int? fixedSize)
    {
        if (ToUnscaled(number) is not { } unscaled)
            return null;
        var bytes = unscaled.ToByteArray(isBigEndian: true);
        var padding = (fixedSize ?? bytes.Length) - bytes.Length;
        return padding is < 0 or > DigitsMax
            ? null
            : [.. Enumerable.Repeat((byte)(unscaled.Sign < 0 ? 0xFF : 0), padding), .. bytes];
    }

    public override string ToString() => $"decimal({Precision}, {Scale})";

    private BigInteger? ToUnscaled(string number)
    {
        var (parts, exponent) = (number.Split('e', 'E'), 0);
        if (
            parts.Length > 1
            && !int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent)
        )
            return null;
        var mantissa = parts[0].TrimStart('-').Split('.');
        var fraction = mantissa.ElementAtOrDefault(1) ?? "";
        var digits = (mantissa[0] + fraction).TrimStart('0');
        var significant = digits.TrimEnd('0');
        if (significant.Length == 0)
            return BigInteger.Zero;
        var zeros = (long)Scale + exponent - fraction.Length + (digits.Length - significant.Length);
        if (zeros < 0 || significant.Length + zeros > Precision)
            return null;
        var unscaled = BigInteger.Parse(significant, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)zeros);
        return number.StartsWith('-') ? -unscaled : unscaled;
    }
}

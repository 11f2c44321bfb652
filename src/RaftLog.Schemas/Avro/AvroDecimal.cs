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

    /// <summary>Converts a JSON number. Returns null if it has an exponent or does not fit without rounding.</summary>
    internal byte[]? Parse(string number, int? fixedSize)
    {
        var parts = number.Split('.');
        var fraction = parts.Length > 1 ? parts[1].TrimEnd('0') : "";
        var digits = parts[0] + fraction.PadRight(Scale, '0');
        if (
            fraction.Length > Scale
            || digits.TrimStart('-', '0').Length > Precision
            || !BigInteger.TryParse(
                digits,
                NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture,
                out var unscaled
            )
        )
            return null;
        var bytes = unscaled.ToByteArray(isBigEndian: true);
        var padding = (fixedSize ?? bytes.Length) - bytes.Length;
        return padding is < 0 or > DigitsMax
            ? null
            : [.. Enumerable.Repeat((byte)(unscaled.Sign < 0 ? 0xFF : 0), padding), .. bytes];
    }

    public override string ToString() => $"decimal({Precision}, {Scale})";
}

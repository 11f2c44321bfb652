using System.Globalization;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace RaftLog.Schemas.Protobuf;

/// <summary>Converts numbers, booleans and enum values between their literals and their bits on the wire.</summary>
internal static class ProtoScalars
{
    internal static string Format(ProtoField field, ulong bits) =>
        field.Proto.Type switch
        {
            FieldType.Bool => bits == 0 ? "false" : "true",
            FieldType.Float or FieldType.Double when FloatOf(field, bits) is var number && !double.IsFinite(number) =>
                double.IsNaN(number) ? "nan"
                : number > 0 ? "inf"
                : "-inf",
            FieldType.Float => ((float)FloatOf(field, bits)).ToString(CultureInfo.InvariantCulture),
            FieldType.Double => FloatOf(field, bits).ToString(CultureInfo.InvariantCulture),
            _ => field.Enum?.Names.GetValueOrDefault((int)bits)
                ?? IntegerOf(field, bits).ToString(CultureInfo.InvariantCulture),
        };

    /// <summary>Returns null if the literal is not a value of the field's type.</summary>
    internal static ulong? Parse(ProtoField field, string literal)
    {
        if (field.Enum is { } type && type.Numbers.TryGetValue(literal, out var named))
            return (ulong)named;
        switch (field.Proto.Type)
        {
            case FieldType.Bool:
                return bool.TryParse(literal, out var flag) ? Convert.ToUInt64(flag) : null;
            case FieldType.Float or FieldType.Double:
                return !double.TryParse(
                        literal is "inf" or "-inf" ? literal + "inity" : literal,
                        NumberStyles.Float,
                        CultureInfo.InvariantCulture,
                        out var number
                    )
                        ? null
                    : field.Proto.Type == FieldType.Float ? BitConverter.SingleToUInt32Bits((float)number)
                    : BitConverter.DoubleToUInt64Bits(number);
            default:
                if (!Int128.TryParse(literal, NumberStyles.Float, CultureInfo.InvariantCulture, out var integer))
                    return null;
                var bits = field.Proto.Type is FieldType.Sint32 or FieldType.Sint64
                    ? ByteWriter.ToZigZag((long)integer)
                    : (ulong)integer;
                return IntegerOf(field, bits) == integer ? bits : null;
        }
    }

    internal static double FloatOf(ProtoField field, ulong bits) =>
        field.Proto.Type == FieldType.Float
            ? BitConverter.UInt32BitsToSingle((uint)bits)
            : BitConverter.UInt64BitsToDouble(bits);

    private static Int128 IntegerOf(ProtoField field, ulong bits) =>
        field.Proto.Type switch
        {
            FieldType.Uint64 or FieldType.Fixed64 => (Int128)bits,
            FieldType.Int64 or FieldType.Sfixed64 => (long)bits,
            FieldType.Uint32 or FieldType.Fixed32 => (uint)bits,
            FieldType.Sint32 => ByteReader.FromZigZag((uint)bits),
            FieldType.Sint64 => ByteReader.FromZigZag(bits),
            _ => (int)bits,
        };
}

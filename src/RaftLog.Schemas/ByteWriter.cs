namespace RaftLog.Schemas;

/// <summary>Appends the primitives of Avro's and Protobuf's binary encodings.</summary>
internal static class ByteWriter
{
    internal static ulong ToZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    internal static void AddVarint(this List<byte> output, ulong value)
    {
        for (; value >= 0x80; value >>= 7)
            output.Add((byte)(value | 0x80));
        output.Add((byte)value);
    }

    internal static void AddZigZag(this List<byte> output, long value) => output.AddVarint(ToZigZag(value));

    internal static void AddLittleEndian(this List<byte> output, ulong value, int bytes)
    {
        for (var i = 0; i < bytes; i++)
            output.Add((byte)(value >> (8 * i)));
    }
}

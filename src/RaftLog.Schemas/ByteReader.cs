using System.Buffers.Binary;

namespace RaftLog.Schemas;

/// <summary>Reads the primitives of Avro's and Protobuf's binary encodings from untrusted bytes.</summary>
internal sealed class ByteReader(ReadOnlyMemory<byte> bytes)
{
    internal ReadOnlyMemory<byte> Rest { get; private set; } = bytes;

    internal static long FromZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    internal ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0 || count > Rest.Length)
            throw new SchemaException($"a value needs {count} bytes, but only {Rest.Length} remain");
        var taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }

    internal ulong Varint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(1).Span[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }

        throw new SchemaException("a varint is longer than 10 bytes");
    }

    internal long ZigZag() => FromZigZag(Varint());

    internal uint Fixed32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint)).Span);

    internal ulong Fixed64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)).Span);
}

using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// The envelope of the catalog and of every structure in the object store except blocks: <c>u8 kind, u8 version (1),
/// body, u32 CRC-32C of all before it</c> (docs/internals/remote-format.md).
/// </summary>
public static class RemoteFormat
{
    internal const byte Version = 1;

    private const int CrcBytes = sizeof(uint);
    private const int IdBytes = 16;

    /// <summary>Encodes a structure.</summary>
    public static byte[] Encode(RemoteKind kind, Action<BinaryWriter> writeBody)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write([(byte)kind, Version]);
        writeBody(writer);
        writer.Write(Crc32C.Compute(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    /// <summary>Decodes a structure whose CRC has been verified.</summary>
    /// <exception cref="InvalidDataException">This release cannot read the structure.</exception>
    public static T Decode<T>(RemoteKind kind, byte[] bytes, Func<BinaryReader, T> readBody)
    {
        var message =
            $"Unsupported tiered storage structure ({kind}): it was written by an unknown version of RaftLog.";
        if (bytes.Length < 2 + CrcBytes || bytes[0] != (byte)kind || bytes[1] != Version)
            throw new InvalidDataException(message);
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes, 2, bytes.Length - 2 - CrcBytes));
            return readBody(reader);
        }
        catch (Exception e) when (e is IOException or FormatException or OverflowException)
        {
            throw new InvalidDataException(message, e);
        }
    }

    /// <summary>Writes each number as a varint.</summary>
    public static void WriteNumbers(this BinaryWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
            writer.Write7BitEncodedInt64(number);
    }

    /// <summary>Writes a count, and then each item.</summary>
    public static void WriteList<T>(this BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> writeItem)
    {
        writer.WriteNumbers(items.Count);
        foreach (var item in items)
            writeItem(item);
    }

    /// <summary>Writes a length, and then the bytes.</summary>
    public static void WriteBlob(this BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.WriteNumbers(bytes.Length);
        writer.Write(bytes);
    }

    /// <summary>Writes a topic id.</summary>
    public static void WriteId(this BinaryWriter writer, Guid id) => writer.Write(id.ToByteArray(bigEndian: true));

    /// <summary>Writes a topic id and a partition index.</summary>
    public static void WriteGroup(this BinaryWriter writer, RaftGroupId group)
    {
        writer.WriteId(group.TopicId);
        writer.WriteNumbers(group.Partition);
    }

    /// <summary>Reads the output of <see cref="WriteId"/>.</summary>
    public static Guid ReadId(this BinaryReader reader) =>
        reader.ReadBytes(IdBytes) is { Length: IdBytes } bytes
            ? new Guid(bytes, bigEndian: true)
            : throw new EndOfStreamException();

    /// <summary>Reads the output of <see cref="WriteGroup"/>.</summary>
    public static RaftGroupId ReadGroup(this BinaryReader reader) => new(reader.ReadId(), reader.ReadSmallNumber());

    /// <summary>True if fields follow, which the writer of an earlier release did not know.</summary>
    public static bool HasMore(this BinaryReader reader) => reader.BaseStream.Position < reader.BaseStream.Length;

    /// <summary>Reads a varint.</summary>
    public static long ReadNumber(this BinaryReader reader) => reader.Read7BitEncodedInt64();

    /// <summary>Reads the output of <see cref="WriteList"/>.</summary>
    public static T[] ReadList<T>(this BinaryReader reader, Func<T> readItem)
    {
        var items = new T[reader.ReadCount()];
        for (var i = 0; i < items.Length; i++)
            items[i] = readItem();
        return items;
    }

    /// <summary>Reads the output of <see cref="WriteBlob"/>.</summary>
    public static byte[] ReadBlob(this BinaryReader reader) => reader.ReadBytes(reader.ReadCount());

    internal static int ReadSmallNumber(this BinaryReader reader) => checked((int)reader.ReadNumber());

    internal static Offset ReadOffset(this BinaryReader reader) => new(reader.ReadNumber());

    internal static LogIndex ReadIndex(this BinaryReader reader) => new(reader.ReadNumber());

    /// <summary>Returns the CRC that an envelope states.</summary>
    internal static uint CrcOf(ReadOnlySpan<byte> envelope) =>
        BinaryPrimitives.ReadUInt32LittleEndian(envelope[^CrcBytes..]);

    internal static bool IsIntact(ReadOnlySpan<byte> envelope) =>
        envelope.Length > CrcBytes && CrcOf(envelope) == Crc32C.Compute(envelope[..^CrcBytes]);

    private static int ReadCount(this BinaryReader reader) =>
        reader.ReadNumber() is >= 0 and var count && count <= reader.BaseStream.Length - reader.BaseStream.Position
            ? (int)count
            : throw new EndOfStreamException();
}

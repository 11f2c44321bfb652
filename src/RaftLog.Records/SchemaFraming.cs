using System.Buffers;
using System.Buffers.Binary;

namespace RaftLog.Records;

/// <summary>Identifies a schema in a registry, by either its id or its GUID.</summary>
/// <param name="Number">The id; 0 if <paramref name="Uuid"/> is set.</param>
/// <param name="Uuid">The GUID; empty if <paramref name="Number"/> is set.</param>
public readonly record struct SchemaId(int Number, Guid Uuid = default)
{
    /// <summary>The schema's path in a registry's REST API.</summary>
    public string Path => Number > 0 ? $"schemas/ids/{Number}" : $"schemas/guids/{Uuid}";

    /// <inheritdoc/>
    public override string ToString() => Number > 0 ? $"{Number}" : $"{Uuid}";
}

/// <summary>Confluent's wire format for keys and values that have a registered schema.</summary>
/// <remarks>
/// The prefix is either in front of the data or in a record header. Numbers are big-endian.
/// <code>
/// prefix    0x00 | id : int32  or  0x01 | GUID : 16 bytes, then for Protobuf the message indexes
/// indexes   count : zigzag varint | count x { index : zigzag varint }; a count of 0 means the first message
/// </code>
/// </remarks>
public static class SchemaFraming
{
    private const int IdBytes = 5;
    private const int GuidBytes = 17;
    private const int IndexesMax = 100;

    /// <summary>Returns the name of the header that can hold the prefix.</summary>
    public static string HeaderOf(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    /// <summary>Writes the prefix for an id.</summary>
    public static void WriteId(int id, IBufferWriter<byte> output)
    {
        var prefix = output.GetSpan(IdBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], id);
        output.Advance(IdBytes);
    }

    /// <summary>Reads the id at the start of a key, value or header.</summary>
    public static bool TryReadId(ReadOnlySpan<byte> bytes, out SchemaId id)
    {
        id = bytes switch
        {
            [0, < 0x80, ..] and { Length: >= IdBytes } => new(BinaryPrimitives.ReadInt32BigEndian(bytes[1..])),
            [1, ..] and { Length: >= GuidBytes } => new(0, new Guid(bytes[1..GuidBytes], bigEndian: true)),
            _ => default,
        };
        return id != default;
    }

    /// <summary>Splits a key or value into its id and the rest, which includes any message indexes.</summary>
    public static bool TrySplit(
        ReadOnlyMemory<byte> data,
        byte[]? header,
        out SchemaId id,
        out ReadOnlyMemory<byte> rest
    )
    {
        rest = default;
        if (!TryReadId(header is null ? data.Span : header, out id))
            return false;
        var length = id.Number > 0 ? IdBytes : GuidBytes;
        rest =
            header is null ? data[length..]
            : header.Length == length ? data
            : (byte[])[.. header.AsSpan(length), .. data.Span];
        return true;
    }

    /// <summary>Encodes the position of a message in its .proto file.</summary>
    public static byte[] MessageIndexes(IReadOnlyList<int> indexes)
    {
        if (indexes is [0])
            return [0];
        var bytes = new byte[VarInt.Int32BytesMax * (indexes.Count + 1)];
        var length = 0;
        foreach (var number in indexes.Prepend(indexes.Count))
            length += VarInt.WriteInt32(bytes.AsSpan(length), number);
        return bytes[..length];
    }

    /// <summary>Reads at least one message index, and the number of bytes that the indexes occupy.</summary>
    public static bool TryReadMessageIndexes(ReadOnlySpan<byte> bytes, out int[] indexes, out int length)
    {
        indexes = [];
        if (VarInt.ReadInt32(bytes, out var count, out length) != OperationStatus.Done || count is < 0 or > IndexesMax)
            return false;
        indexes = new int[Math.Max(count, 1)];
        for (var i = 0; i < count; i++)
        {
            if (VarInt.ReadInt32(bytes[length..], out indexes[i], out var read) != OperationStatus.Done)
                return false;
            length += read;
        }

        return true;
    }
}

using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.State;

/// <summary>
/// The partition command that advances the log start offset (retention, DeleteRecords).
/// <code>
/// 0        1          2                10
/// | type=1 | version=1| new log start   |   little-endian
/// </code>
/// </summary>
internal static class TrimCommand
{
    internal const int Length = 10;
    internal const byte Type = 1;
    private const byte Version = 1;

    internal static byte[] ToBytes(Offset logStartOffset)
    {
        var bytes = new byte[Length];
        (bytes[0], bytes[1]) = (Type, Version);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(2), logStartOffset.Value);
        return bytes;
    }

    /// <exception cref="InvalidDataException">
    /// A later version of RaftLog wrote the command. The replica stops rather than skip it.
    /// </exception>
    internal static Offset Read(ReadOnlySpan<byte> payload)
    {
        if (payload.Length != Length || payload[0] != Type || payload[1] != Version)
            throw new InvalidDataException(
                "Unsupported trim command: it was written by an unknown version of RaftLog."
            );
        return new Offset(BinaryPrimitives.ReadInt64LittleEndian(payload[2..]));
    }
}

using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.Transactions;

/// <summary>
/// The offsets of transactions that were open when replay hit corruption. Their markers may be lost, so read_committed
/// treats the corruption as starting at the earliest of these transactions (docs/operating/corruption.md).
/// </summary>
/// <param name="FirstOffset">The first offset of the earliest open transaction.</param>
/// <param name="EndOffset">The first corrupt offset.</param>
internal readonly record struct UndecidedRange(Offset FirstOffset, Offset EndOffset)
{
    internal const int Bytes = 2 * sizeof(long);

    /// <summary><c>i64 first offset, i64 end offset</c>, little-endian.</summary>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        var span = output.GetSpan(Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(span, FirstOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(span[8..], EndOffset.Value);
        output.Advance(Bytes);
    }

    /// <exception cref="InvalidDataException">The bytes are not what <see cref="WriteTo"/> writes.</exception>
    internal static UndecidedRange Read(ReadOnlySpan<byte> input) =>
        input.Length == Bytes
            ? new(
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(input)),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(input[8..]))
            )
            : throw new InvalidDataException("An undecided range of the snapshot cannot be read.");
}

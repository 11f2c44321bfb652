using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Records before a place where a log did not read back when it was replayed. Transactions were open there, and their markers may be among what is lost, so
/// for read_committed the damage begins with the first of them (docs/operating/corruption.md).
/// </summary>
/// <param name="FirstOffset">Where the earliest of those transactions begins (inclusive).</param>
/// <param name="EndOffset">The first offset that did not read back.</param>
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
    internal static UndecidedRange Read(ReadOnlySpan<byte> input) => input.Length == Bytes
        ? new(new Offset(BinaryPrimitives.ReadInt64LittleEndian(input)), new Offset(BinaryPrimitives.ReadInt64LittleEndian(input[8..])))
        : throw new InvalidDataException("An undecided range of the snapshot cannot be read.");
}

using System.Buffers.Binary;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Values that contain their position in the partition, so a reader can detect loss, duplicates and reordering.
/// </summary>
internal sealed class RecordValues
{
    internal const int PrefixBytes = 16;
    private readonly byte[] _filler;

    internal RecordValues(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, PrefixBytes);
        _filler = new byte[bytes];
        new Random(7).NextBytes(_filler);
    }

    internal int Bytes => _filler.Length;

    /// <summary>A buffer that <see cref="Number"/> may be used on.</summary>
    internal byte[] NewBuffer() => [.. _filler];

    /// <summary>Writes a record's sequence number and send time into a buffer.</summary>
    /// <param name="value">A buffer.</param>
    /// <param name="number">The record's sequence number in its partition.</param>
    /// <param name="intended">The scheduled send time, as a Stopwatch timestamp.</param>
    internal static void Number(byte[] value, long number, long intended)
    {
        BinaryPrimitives.WriteInt64LittleEndian(value, number);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(sizeof(long)), intended);
    }

    internal static long NumberOf(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt64LittleEndian(value);

    internal static long IntendedOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]);

    /// <summary>Checks that the value is the one expected for this sequence number.</summary>
    internal bool Is(ReadOnlySpan<byte> value, long number) =>
        value.Length == Bytes
        && NumberOf(value) == number
        && value[PrefixBytes..].SequenceEqual(_filler.AsSpan(PrefixBytes));
}

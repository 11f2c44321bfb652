using System.Buffers.Binary;

namespace RaftLog.LoadGenerator.Load;

/// <summary>
/// Values that say where in their partition they belong, so that what is read back proves that nothing is lost, doubled
/// or swapped.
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

    /// <summary>Makes it the value of a record.</summary>
    /// <param name="value">A buffer.</param>
    /// <param name="number">Which of its partition.</param>
    /// <param name="intended">When it should be sent, as a Stopwatch timestamp.</param>
    internal static void Number(byte[] value, long number, long intended)
    {
        BinaryPrimitives.WriteInt64LittleEndian(value, number);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(sizeof(long)), intended);
    }

    internal static long NumberOf(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt64LittleEndian(value);

    internal static long IntendedOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]);

    /// <summary>Whether it is that value.</summary>
    internal bool Is(ReadOnlySpan<byte> value, long number) =>
        value.Length == Bytes
        && NumberOf(value) == number
        && value[PrefixBytes..].SequenceEqual(_filler.AsSpan(PrefixBytes));
}

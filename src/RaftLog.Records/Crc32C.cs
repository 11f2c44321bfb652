using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace RaftLog.Records;

/// <summary>
/// CRC-32C (Castagnoli, reflected polynomial 0x82F63B78, initial value and final XOR 0xFFFFFFFF): the checksum of
/// record batches and of everything RaftLog writes to disk or sends between brokers. The CRC of ASCII <c>123456789</c>
/// is 0xE3069283.
/// </summary>
/// <remarks>
/// There are two implementations, which give the same value. On x86 with SSE4.2 and PCLMULQDQ, three interleaved
/// streams of the crc32 instruction, which has a latency of three cycles and a throughput of one, run beside a fourth
/// stream of carry-less multiplications. The other processes eight bytes at a time, with the CRC instruction where the
/// CPU has one (including Arm) and with a table otherwise.
/// </remarks>
public static class Crc32C
{
    private const uint Polynomial = 0x82F63B78;

    // A step of FourLanes keeps the crc32 unit and the multiplier about equally busy.
    private const int Steps = 24;
    private const int LaneStep = 40;
    private const int VectorStep = 64;
    private const int LongLane = Steps * LaneStep;
    private const int VectorLane = (Steps + 1) * VectorStep;
    private const int LongBlock = VectorLane + (3 * LongLane);
    private const int ShortLane = 128;

    private static readonly ulong LongLaneShift = ShiftFactor(LongLane);
    private static readonly ulong LongLaneShiftTwice = ShiftFactor(2 * LongLane);
    private static readonly ulong LongLaneShiftThrice = ShiftFactor(3 * LongLane);
    private static readonly ulong ShortLaneShift = ShiftFactor(ShortLane);
    private static readonly ulong ShortLaneShiftTwice = ShiftFactor(2 * ShortLane);

    private static readonly Vector128<ulong> FoldBy512Bits = FoldFactors(512);

    /// <summary>The CRC of <paramref name="bytes"/>; 0 when empty.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>The CRC of all segments in order.</summary>
    public static uint Compute(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment)
            return Append(0, bytes.FirstSpan);
        var crc = 0u;
        foreach (var segment in bytes)
            crc = Append(crc, segment.Span);
        return crc;
    }

    /// <summary>
    /// Continues a CRC: <c>Append(Compute(a), b)</c> is the CRC of a followed by b, so any earlier CRC may seed the
    /// next one (the log's headers are chained that way). Seed 0 starts afresh.
    /// </summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> bytes)
    {
        var state = ~crc;
        if (Sse42.X64.IsSupported && Pclmulqdq.IsSupported)
            state = Interleave(state, ref bytes);
        return ~Serial(state, bytes);
    }

    /// <summary>
    /// Has the result of <see cref="Append"/> for bytes of which only the CRC and the length are given.
    /// </summary>
    public static uint Combine(uint crc, uint nextCrc, int nextLength)
    {
        // Multiplies by x^(8 * nextLength), by repeated squaring.
        for (var power = PowerOfX(8); nextLength > 0; nextLength >>= 1, power = MultiplyModulo(power, power))
        {
            if ((nextLength & 1) != 0)
                crc = MultiplyModulo(crc, power);
        }

        return crc ^ nextCrc;
    }

    /// <summary>
    /// Inverts <see cref="Append"/>: returns the unique seed for which appending <paramref name="bytes"/> gives
    /// <paramref name="crc"/>. Works bit by bit, so use it only for a few bytes.
    /// </summary>
    public static uint SeedOf(uint crc, ReadOnlySpan<byte> bytes)
    {
        var state = ~crc;
        for (var i = bytes.Length - 1; i >= 0; i--)
        {
            // The polynomial's highest bit is set, so the state's highest bit shows whether the previous step XORed in
            // the polynomial.
            for (var bit = 0; bit < 8; bit++)
                state = (state & 0x80000000) == 0 ? state << 1 : ((state ^ Polynomial) << 1) | 1;
            state ^= bytes[i];
        }

        return ~state;
    }

    /// <summary>
    /// The loop for CPUs without carry-less multiplication, and for the other loops' remainder. A state is a CRC before
    /// its final inversion.
    /// </summary>
    internal static uint Serial(uint state, ReadOnlySpan<byte> bytes)
    {
        ref var at = ref MemoryMarshal.GetReference(bytes);
        var remaining = bytes.Length;
        for (; remaining >= sizeof(ulong); remaining -= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, Word(ref at, 0));
            at = ref Unsafe.Add(ref at, sizeof(ulong));
        }

        for (; remaining > 0; remaining--)
        {
            state = BitOperations.Crc32C(state, at);
            at = ref Unsafe.Add(ref at, 1);
        }

        return state;
    }

    /// <summary>
    /// Consumes input from the front of <paramref name="bytes"/> in groups of adjacent blocks (lanes), whose
    /// CRCs are computed in parallel. Needs SSE4.2 and PCLMULQDQ.
    /// </summary>
    internal static uint Interleave(uint state, ref ReadOnlySpan<byte> bytes)
    {
        ref var at = ref MemoryMarshal.GetReference(bytes);
        var consumed = 0;
        for (; bytes.Length - consumed >= LongBlock; consumed += LongBlock)
            state = FourLanes(state, ref Unsafe.Add(ref at, consumed));
        for (; bytes.Length - consumed >= 3 * ShortLane; consumed += 3 * ShortLane)
            state = ThreeLanes(state, ref Unsafe.Add(ref at, consumed));
        bytes = bytes[consumed..];
        return state;
    }

    /// <summary>
    /// Folds the first lane, while the crc32 instruction runs three more. Four accumulators hold a message that is
    /// congruent, modulo the polynomial, to the lane's bytes so far.
    /// </summary>
    private static uint FourLanes(uint state, ref byte at)
    {
        var a = Load128(ref at, 0) ^ Vector128.CreateScalar((ulong)state);
        var (b, c, d) = (Load128(ref at, 16), Load128(ref at, 32), Load128(ref at, 48));
        var by512 = FoldBy512Bits;
        var (first, second, third) = (0UL, 0UL, 0UL);
        ref var lanes = ref Unsafe.Add(ref at, VectorLane);
        for (var step = 0; step < Steps; step++)
        {
            at = ref Unsafe.Add(ref at, VectorStep);
            a = FoldInto(a, by512, Load128(ref at, 0));
            first = AppendStep(first, ref lanes, 0);
            b = FoldInto(b, by512, Load128(ref at, 16));
            second = AppendStep(second, ref lanes, LongLane);
            c = FoldInto(c, by512, Load128(ref at, 32));
            third = AppendStep(third, ref lanes, 2 * LongLane);
            d = FoldInto(d, by512, Load128(ref at, 48));
            lanes = ref Unsafe.Add(ref lanes, LaneStep);
        }

        var folded = AppendVector(AppendVector(AppendVector(AppendVector(0, a), b), c), d);
        var moved =
            Multiply(folded, LongLaneShiftThrice)
            ^ Multiply(first, LongLaneShiftTwice)
            ^ Multiply(second, LongLaneShift);
        return (uint)(Sse42.X64.Crc32(0, moved) ^ third);
    }

    private static uint ThreeLanes(uint state, ref byte at)
    {
        var (first, second, third) = ((ulong)state, 0UL, 0UL);
        for (var i = 0; i < ShortLane; i += sizeof(ulong))
        {
            first = Sse42.X64.Crc32(first, Word(ref at, i));
            second = Sse42.X64.Crc32(second, Word(ref at, ShortLane + i));
            third = Sse42.X64.Crc32(third, Word(ref at, (2 * ShortLane) + i));
        }

        var moved = Multiply(first, ShortLaneShiftTwice) ^ Multiply(second, ShortLaneShift);
        return (uint)(Sse42.X64.Crc32(0, moved) ^ third);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong AppendStep(ulong state, ref byte at, int offset)
    {
        state = Sse42.X64.Crc32(state, Word(ref at, offset));
        state = Sse42.X64.Crc32(state, Word(ref at, offset + 8));
        state = Sse42.X64.Crc32(state, Word(ref at, offset + 16));
        state = Sse42.X64.Crc32(state, Word(ref at, offset + 24));
        return Sse42.X64.Crc32(state, Word(ref at, offset + 32));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong AppendVector(ulong state, Vector128<ulong> words) =>
        Sse42.X64.Crc32(Sse42.X64.Crc32(state, words[0]), words[1]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Multiply(ulong state, ulong factor) =>
        Pclmulqdq.CarrylessMultiply(Vector128.CreateScalar(state), Vector128.CreateScalar(factor), 0x00).ToScalar();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ulong> Load128(ref byte at, int offset) =>
        Unsafe.ReadUnaligned<Vector128<ulong>>(ref Unsafe.Add(ref at, offset));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ulong> FoldInto(
        Vector128<ulong> accumulator,
        Vector128<ulong> factors,
        Vector128<ulong> next
    ) =>
        Pclmulqdq.CarrylessMultiply(accumulator, factors, 0x00)
        ^ Pclmulqdq.CarrylessMultiply(accumulator, factors, 0x11)
        ^ next;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Word(ref byte at, int offset) => Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, offset));

    /// <summary>
    /// The factor that advances a 32-bit CRC over <paramref name="bytes"/> zero bytes. The product of two reflected
    /// 32-bit values, read as a 64-bit message by the crc32 instruction, gains x^1 from its alignment and x^32 from the
    /// CRC: hence x^(8n - 33).
    /// </summary>
    private static ulong ShiftFactor(int bytes) => PowerOfX((8 * bytes) - 33);

    /// <summary>
    /// Returns the two factors that advance a 128-bit lane by <paramref name="bits"/> bits. The lane's first 64 bits
    /// weigh x^64 more than its last 64 bits. The product of two reflected 64-bit values gains x^1 from its alignment.
    /// Each factor is a 32-bit remainder, stored in the upper half of a 64-bit value.
    /// </summary>
    private static Vector128<ulong> FoldFactors(int bits)
    {
        var first = (ulong)PowerOfX(bits + 63) << 32;
        var second = (ulong)PowerOfX(bits - 1) << 32;
        return Vector128.Create(first, second);
    }

    /// <summary>The product of two reflected values, modulo the polynomial.</summary>
    private static uint MultiplyModulo(uint a, uint b)
    {
        var product = 0u;
        for (; a != 0; a <<= 1, b = (b >> 1) ^ ((b & 1) * Polynomial))
            product ^= (a >> 31) * b;
        return product;
    }

    /// <summary>x^n modulo the polynomial, reflected: bit 31 is x^0.</summary>
    private static uint PowerOfX(int n)
    {
        var power = 0x80000000u;
        for (var i = 0; i < n; i++)
            power = (power & 1) == 0 ? power >> 1 : (power >> 1) ^ Polynomial;
        return power;
    }
}

using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// SipHash-2-4 with 128-bit output (Aumasson and Bernstein, 2012). Collisions cannot be crafted without the secret.
/// </summary>
internal readonly struct SipHash(ReadOnlySpan<byte> secret)
{
    private const int SecretBytes = 16;

    private readonly ulong _k0 = BinaryPrimitives.ReadUInt64LittleEndian(secret);
    private readonly ulong _k1 = BinaryPrimitives.ReadUInt64LittleEndian(secret[8..]);

    internal static SipHash WithNewSecret() => new(RandomNumberGenerator.GetBytes(SecretBytes));

    internal (ulong Low, ulong High) Of(ReadOnlySpan<byte> input)
    {
        var state = new State(_k0, _k1);
        var last = (ulong)input.Length << 56;
        for (; input.Length >= 8; input = input[8..])
            state.Absorb(BinaryPrimitives.ReadUInt64LittleEndian(input));
        for (var i = 0; i < input.Length; i++)
            last |= (ulong)input[i] << (8 * i);
        state.Absorb(last);
        return (state.Squeeze(0, 0xEE), state.Squeeze(0xDD, 0));
    }

    private struct State(ulong k0, ulong k1)
    {
        private ulong _v0 = k0 ^ 0x736F6D6570736575;
        private ulong _v1 = k1 ^ 0x646F72616E646F6D ^ 0xEE;
        private ulong _v2 = k0 ^ 0x6C7967656E657261;
        private ulong _v3 = k1 ^ 0x7465646279746573;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        internal void Absorb(ulong word)
        {
            _v3 ^= word;
            Mix(rounds: 2);
            _v0 ^= word;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        internal ulong Squeeze(ulong intoV1, ulong intoV2)
        {
            _v1 ^= intoV1;
            _v2 ^= intoV2;
            Mix(rounds: 4);
            return _v0 ^ _v1 ^ _v2 ^ _v3;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        private void Mix(int rounds)
        {
            for (var i = 0; i < rounds; i++)
            {
                _v0 += _v1;
                _v2 += _v3;
                _v1 = BitOperations.RotateLeft(_v1, 13) ^ _v0;
                _v3 = BitOperations.RotateLeft(_v3, 16) ^ _v2;
                _v0 = BitOperations.RotateLeft(_v0, 32) + _v3;
                _v2 += _v1;
                _v1 = BitOperations.RotateLeft(_v1, 17) ^ _v2;
                _v3 = BitOperations.RotateLeft(_v3, 21) ^ _v0;
                _v2 = BitOperations.RotateLeft(_v2, 32);
            }
        }
    }
}

using System.Buffers.Binary;

namespace RaftLog.Raft;

/// <summary>
/// A 12-byte digest of a set of <see cref="QuiescePoint"/>s, which brokers exchange instead of the set. It is a sum of
/// hashes, so elements can be added and removed in any order in constant time.
/// </summary>
/// <param name="Count">The number of elements.</param>
/// <param name="Sum">The sum of their hashes modulo 2^64.</param>
public readonly record struct QuiesceDigest(int Count, ulong Sum)
{
    /// <summary>Returns the digest with the element added.</summary>
    public QuiesceDigest With(in QuiescePoint point) => new(Count + 1, unchecked(Sum + HashOf(point)));

    /// <summary>Returns the digest with the element removed.</summary>
    public QuiesceDigest Without(in QuiescePoint point) => new(Count - 1, unchecked(Sum - HashOf(point)));

    /// <summary>A hash that is stable across machines and processes, unlike <see cref="object.GetHashCode"/>.</summary>
    private static ulong HashOf(in QuiescePoint point)
    {
        Span<byte> bytes = stackalloc byte[16];
        point.Group.TopicId.TryWriteBytes(bytes, bigEndian: true, out _);
        var hash = Mix(BinaryPrimitives.ReadUInt64BigEndian(bytes));
        hash = Mix(hash ^ BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));
        hash = Mix(hash ^ (uint)point.Group.Partition);
        hash = Mix(hash ^ (uint)point.Term.Value);
        return Mix(hash ^ (ulong)point.LastIndex.Value);
    }

    // The splitmix64 finalizer: each input bit flips about half of the output bits.
    private static ulong Mix(ulong value)
    {
        unchecked
        {
            value += 0x9E3779B97F4A7C15UL;
            value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9UL;
            value = (value ^ (value >> 27)) * 0x94D049BB133111EBUL;
            return value ^ (value >> 31);
        }
    }
}

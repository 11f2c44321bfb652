using System.Buffers.Binary;

namespace RaftLog.Records;

/// <summary>
/// The partitioning hash of Kafka's Java client: 32-bit MurmurHash2 with Kafka's seed. It must match bit for bit, so
/// that all clients map a key to the same partition.
/// </summary>
public static class Murmur2
{
    private const uint Seed = 0x9747b28c;
    private const uint Multiplier = 0x5bd1e995;
    private const int Rotation = 24;

    /// <summary>The partition of a key, out of <paramref name="partitions"/>.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions) =>
        (int)(Hash(key) & int.MaxValue) % partitions;

    /// <summary>Computes the hash.</summary>
    public static uint Hash(ReadOnlySpan<byte> data)
    {
        var hash = Seed ^ (uint)data.Length;
        while (data.Length >= sizeof(uint))
        {
            var part = BinaryPrimitives.ReadUInt32LittleEndian(data) * Multiplier;
            part = (part ^ (part >> Rotation)) * Multiplier;
            hash = (hash * Multiplier) ^ part;
            data = data[sizeof(uint)..];
        }

        if (data.Length > 2)
            hash ^= (uint)data[2] << 16;
        if (data.Length > 1)
            hash ^= (uint)data[1] << 8;
        if (data.Length > 0)
            hash = (hash ^ data[0]) * Multiplier;
        hash = (hash ^ (hash >> 13)) * Multiplier;
        return hash ^ (hash >> 15);
    }
}

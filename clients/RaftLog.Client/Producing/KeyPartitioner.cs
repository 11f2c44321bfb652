using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>
/// Maps keys to partitions, exactly as the clients that <see cref="PartitionerKind"/> names do. Thread-safe.
/// </summary>
internal sealed class KeyPartitioner(PartitionerKind kind, RecordPartitioner? custom)
{
    private const uint Crc32Polynomial = 0xedb88320;
    private const uint FnvOffsetBasis = 0x811c9dc5;
    private const uint FnvPrime = 0x01000193;

    private static readonly uint[] Crc32Table = CreateCrc32Table();

    internal static KeyPartitioner Default { get; } = new(PartitionerKind.Murmur2, custom: null);

    /// <summary>Null for a custom partitioner.</summary>
    internal PartitionerKind? Kind => custom is null ? kind : null;

    /// <summary>Returns the partition of a key; null if any partition will do.</summary>
    /// <exception cref="InvalidOperationException">
    /// The custom partitioner returned a partition that does not exist.
    /// </exception>
    internal int? PartitionOf(string topic, NullableBytes key, int partitions)
    {
        if (custom?.Invoke(topic, key.Span, !key.IsNull, partitions) is { } chosen)
            return (uint)chosen < (uint)partitions ? chosen : throw OutOfRange(topic, chosen, partitions);
        if (key.IsNull)
            return null;
        return kind switch
        {
            PartitionerKind.Crc32 => key.Span.IsEmpty ? null : (int)(Crc32(key.Span) % (uint)partitions),

            // Sarama takes the hash as a signed number, and drops the sign of the remainder.
            PartitionerKind.Fnv1a => Math.Abs((int)Fnv1a(key.Span) % partitions),
            _ => Murmur2.PartitionOf(key.Span, partitions),
        };
    }

    private static InvalidOperationException OutOfRange(string topic, int chosen, int partitions) =>
        new(
            $"CustomPartitioner returned partition {chosen} for topic {topic}. Return a partition from 0 to {partitions - 1}, or null."
        );

    private static uint Crc32(ReadOnlySpan<byte> key)
    {
        var crc = uint.MaxValue;
        foreach (var next in key)
            crc = Crc32Table[(byte)(crc ^ next)] ^ (crc >> 8);
        return ~crc;
    }

    private static uint Fnv1a(ReadOnlySpan<byte> key)
    {
        var hash = FnvOffsetBasis;
        foreach (var next in key)
            hash = (hash ^ next) * FnvPrime;
        return hash;
    }

    private static uint[] CreateCrc32Table()
    {
        var table = new uint[256];
        for (var i = 0u; i < table.Length; i++)
        {
            var crc = i;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * Crc32Polynomial);
            table[i] = crc;
        }

        return table;
    }
}

using System.Text;

namespace RaftLog.Client.Producing;

/// <summary>An allocation-free parser for the common produce response, in which every batch succeeded.</summary>
internal static class ProduceResponseReader
{
    private const short FirstFlexibleVersion = 9;
    private const short FirstTopicIdVersion = 13;

    /// <summary>Reads the base offset of each batch in a request.</summary>
    /// <param name="frame">The frame without its size prefix.</param>
    /// <param name="version">The version of the request.</param>
    /// <param name="batches">The batches.</param>
    /// <param name="baseOffsets">Gets the offset of each batch's first record.</param>
    /// <returns>
    /// False if a batch failed, or the response otherwise needs full decoding as a <see cref="ProduceResponse"/>.
    /// </returns>
    internal static bool TryRead(
        ReadOnlyMemory<byte> frame,
        short version,
        List<(PartitionBatchQueue Line, ProducerBatch Batch)> batches,
        List<long> baseOffsets
    )
    {
        baseOffsets.Clear();
        if (version < FirstFlexibleVersion)
            return false;
        try
        {
            var reader = new KafkaReader(frame);
            return TryRead(ref reader, version >= FirstTopicIdVersion, batches, baseOffsets)
                && baseOffsets.Count == batches.Count;
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }

    private static bool TryRead(
        ref KafkaReader reader,
        bool hasIds,
        List<(PartitionBatchQueue Line, ProducerBatch Batch)> batches,
        List<long> baseOffsets
    )
    {
        reader.ReadInt32(); // the correlation id
        reader.SkipTaggedSection();
        for (var topics = reader.ReadUnsignedVarint(); topics > 1; topics--)
        {
            var id = hasIds ? reader.ReadUuid() : default;
            var name = hasIds ? default : reader.ReadBytes(flexible: true).Span;
            for (var partitions = reader.ReadUnsignedVarint(); partitions > 1; partitions--)
            {
                // Expect the partitions in request order.
                var partition = reader.ReadInt32();
                if (baseOffsets.Count == batches.Count)
                    return false;
                var requested = batches[baseOffsets.Count].Line;
                if (
                    partition != requested.Partition.Partition
                    || !(hasIds ? id == requested.TopicId : Ascii.Equals(name, requested.Partition.Topic))
                )
                    return false;
                if (reader.ReadInt16() != (short)ErrorCode.None)
                    return false;
                baseOffsets.Add(reader.ReadInt64());
                reader.Skip(2 * sizeof(long)); // log append time, log start offset
                if (reader.ReadUnsignedVarint() > 1)
                    return false; // The response lists record errors.
                reader.ReadNullableBytes(flexible: true);
                reader.SkipTaggedSection();
            }

            reader.SkipTaggedSection();
        }

        if (reader.ReadInt32() != 0)
            return false; // The response has a throttle time.
        reader.SkipTaggedSection();
        return reader.Remaining == 0;
    }
}

using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>
/// Prebuilt single-batch produce requests, so sending one costs only the system call. They have no sequence numbers, so
/// the load is not idempotent. Each partition has different batches.
/// </summary>
internal sealed class ProduceFrames
{
    /// <summary>The last version in which a request of one batch ends with that batch; both systems serve it.</summary>
    internal const short Version = 8;

    private const int VariantsMax = 4;
    private const long BytesMax = 256 << 20;

    private readonly Frame[][] _frames;

    /// <param name="topic">The target topic.</param>
    /// <param name="acks">1, or -1 for all.</param>
    /// <param name="recordBytes">The size of each record's value.</param>
    /// <param name="batchBytes">A batch holds as many records as fit, and at least one.</param>
    internal ProduceFrames(Topic topic, short acks, int recordBytes, int batchBytes)
    {
        var variants = (int)Math.Clamp(BytesMax / ((long)topic.Partitions * batchBytes), 1, VariantsMax);
        var random = new Random(7);
        _frames = new Frame[topic.Partitions][];
        for (var partition = 0; partition < topic.Partitions; partition++)
        {
            _frames[partition] = new Frame[variants];
            for (var variant = 0; variant < variants; variant++)
                _frames[partition][variant] = Build(
                    topic.Name,
                    partition,
                    variant,
                    acks,
                    Batch(random, recordBytes, batchBytes)
                );
        }
    }

    /// <summary>A batch of random records: as many as fit, and at least one.</summary>
    internal static byte[] Batch(Random random, int recordBytes, int batchBytes)
    {
        var builder = new RecordBatchBuilder();
        var value = new byte[recordBytes];
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        do
        {
            random.NextBytes(value);
            builder.Append(now, NullableBytes.Null, value);
        } while (
            builder.UncompressedBytes + recordBytes + (builder.UncompressedBytes / builder.Count - recordBytes)
            <= batchBytes
        );

        return builder.ToArray();
    }

    /// <summary>One request.</summary>
    /// <param name="Bytes">The whole frame, including the length prefix.</param>
    /// <param name="Records">The batch's record count.</param>
    /// <param name="Crc">The batch's CRC.</param>
    internal sealed record Frame(ArraySegment<byte> Bytes, int Records, uint Crc);

    internal int Variants => _frames[0].Length;

    internal Frame this[int partition, int variant] => _frames[partition][variant];

    /// <summary>Reads the needed response fields in place, because full decoding takes longer than receiving.</summary>
    internal static (ErrorCode Error, long BaseOffset) ReadAnswer(ReadOnlySpan<byte> response)
    {
        // Skip the correlation id, topic count, topic name, partition count and partition index.
        const int NameAt = sizeof(int) + sizeof(int);
        var errorAt =
            NameAt
            + sizeof(short)
            + BinaryPrimitives.ReadInt16BigEndian(response[NameAt..])
            + sizeof(int)
            + sizeof(int);
        return (
            (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(response[errorAt..]),
            BinaryPrimitives.ReadInt64BigEndian(response[(errorAt + sizeof(short))..])
        );
    }

    internal static Frame Build(string topic, int partition, int variant, short acks, byte[] batch)
    {
        var row = new ProduceRequest.TopicProduceData { Name = topic };
        row.PartitionData.Add(
            new ProduceRequest.PartitionProduceData { Index = partition, Records = new WireRecords(batch) }
        );
        var request = new ProduceRequest { Acks = acks, TimeoutMs = 30_000 };
        request.TopicData.Add(row);
        var frame = new ArrayBufferWriter<byte>(batch.Length + 256);
        FrameEncoder.WriteRequest(frame, ApiKey.Produce, Version, variant, KafkaConnection.ClientId, request);
        var header = new RecordBatchHeader(batch);
        return new Frame(frame.WrittenSpan.ToArray(), header.RecordsCount, header.Crc);
    }
}

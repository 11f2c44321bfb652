using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>
/// Produce requests of one batch each, made before the run: sending one costs no more than the system call. A request
/// carries no sequence number, so what is measured has no idempotence; the batches of one partition differ from those
/// of another.
/// </summary>
internal sealed class ProduceFrames
{
    /// <summary>The last version in which a request of one batch ends with that batch; both systems serve it.</summary>
    internal const short Version = 8;

    private const int VariantsMax = 4;
    private const long BytesMax = 256 << 20;

    private readonly Frame[][] _frames;

    /// <param name="topic">Where they go.</param>
    /// <param name="acks">1, or -1 for all.</param>
    /// <param name="recordBytes">Of each record's value.</param>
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
    /// <param name="Bytes">All of it, size included.</param>
    /// <param name="Records">In its batch.</param>
    /// <param name="Crc">The batch's own.</param>
    internal sealed record Frame(ArraySegment<byte> Bytes, int Records, uint Crc);

    internal int Variants => _frames[0].Length;

    internal Frame this[int partition, int variant] => _frames[partition][variant];

    /// <summary>
    /// What counts in the response, read where it lies: to decode all of it takes the client longer than to receive it.
    /// </summary>
    internal static (ErrorCode Error, long BaseOffset) ReadAnswer(ReadOnlySpan<byte> response)
    {
        // Before them: correlation id, one topic, its name, one partition, its number.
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

using RaftLog.Chaos.Clusters;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;

namespace RaftLog.Chaos.Limits;

/// <summary>
/// Produces and fetches without a client library, whose buffers would limit the load before the broker does.
/// </summary>
internal static class RawRecords
{
    internal const short FetchVersion = 11;

    internal static byte[] Batch(IEnumerable<(int Key, byte[] Value)> records)
    {
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        foreach (var (key, value) in records)
            builder.Append(nowMs, BitConverter.GetBytes(key), value);
        return builder.ToArray();
    }

    /// <summary>Sends all batches on a new connection without waiting, one in each request.</summary>
    /// <returns>The base offset of each batch; -1 where it was rejected.</returns>
    internal static async Task<List<long>> ProduceAsync(
        string broker,
        string topic,
        IEnumerable<(int Partition, byte[] Batch)> batches
    )
    {
        var requests = batches.Select(each => new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData =
            [
                new()
                {
                    Name = topic,
                    PartitionData = [new() { Index = each.Partition, Records = new WireRecords(each.Batch) }],
                },
            ],
        });
        var responses = await KafkaCall.AskAllAsync<ProduceRequest, ProduceResponse>(broker, [.. requests], 7);
        return
        [
            .. responses
                .Select(r => r.Responses[0].PartitionResponses[0])
                .Select(row => row.ErrorCode == ErrorCode.None ? row.BaseOffset : -1),
        ];
    }

    internal static FetchRequest Fetch(string topic, int partition, long offset, int bytesMax) =>
        new()
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = bytesMax,
            SessionEpoch = -1,
            ReplicaId = -1,
            Topics =
            [
                new()
                {
                    Topic = topic,
                    Partitions =
                    [
                        new()
                        {
                            Partition = partition,
                            FetchOffset = offset,
                            PartitionMaxBytes = bytesMax,
                        },
                    ],
                },
            ],
        };

    /// <summary>Counts the batches that the broker returns at their offsets, compared from their CRC on.</summary>
    internal static async Task<int> CountFoundAsync(
        string broker,
        string topic,
        IReadOnlyList<(int Partition, long Offset, byte[] Batch)> expected
    )
    {
        const int CrcPosition = 17;
        var requests = expected.Select(each => Fetch(topic, each.Partition, each.Offset, bytesMax: 1));
        var responses = await KafkaCall.AskAllAsync<FetchRequest, FetchResponse>(broker, [.. requests], FetchVersion);
        return expected
            .Zip(responses)
            .Count(pair =>
                pair.Second.Responses is [{ Partitions: [var row] }]
                && row.Records.Bytes.Span.EndsWith(pair.First.Batch.AsSpan(CrcPosition))
            );
    }
}

using System.Buffers.Binary;
using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;
using ErrorCode = RaftLog.Protocol.ErrorCode;
using KafkaPartition = Confluent.Kafka.TopicPartition;

namespace RaftLog.LoadGenerator.Compaction;

/// <summary>
/// Fills one partition, triggers compaction, and reads the remaining records. Uses only the Kafka protocol.
/// </summary>
/// <remarks>
/// Three sentinel records follow the load. The first two share a key and have a later timestamp than the load. The
/// third is later by more than <c>segment.ms</c>, which rolls their segment. Cleaners start at the oldest record, so
/// compaction is complete when the first sentinel is gone.
/// </remarks>
internal sealed class CompactionRun(ISystemUnderTest system, int records, int keys, CompressionCodec codec)
{
    internal const int RecordBytes = sizeof(long) + ValueBytes;
    private const int ValueBytes = 100;
    private const int BatchBytes = 64 << 10;
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private readonly RecordValues _values = new(ValueBytes);
    private readonly long[] _latest = [.. Enumerable.Repeat(-1L, keys + 2)];
    private readonly long _firstTimestampMs = DateTimeOffset.UtcNow.AddHours(-3).ToUnixTimeMilliseconds();

    internal async Task<(CpuSample Sample, long PeakBytes)> MeasureAsync()
    {
        using var topic = await Topic.CreateAsync(
            system.Bootstrap,
            new TopicOptions(1, new Dictionary<string, string> { ["segment.ms"] = "3600000" })
        );
        var partition = new KafkaPartition(topic.Name, 0);
        using var admin = new AdminClientBuilder(Brokers.Of(system)).Build();
        await SetAsync(admin, ResourceType.Broker, "1", "log.cleaner.backoff.ms", "50");
        await FillAsync(topic);
        Native.SyncAll();

        var (probe, clock) = (new RunProbe(system), Stopwatch.StartNew());
        await probe.BeginAsync();
        await SetAsync(admin, ResourceType.Topic, topic.Name, "cleanup.policy", "compact");
        while (!await IsCompactedAsync(admin, partition))
        {
            if (clock.Elapsed > WaitMax)
                throw new TimeoutException($"{system.Name} did not compact the topic.");
            await Task.Delay(LookInterval);
        }

        await probe.EndAsync();
        Verify(partition);
        return (probe.ToSample(records * (double)RecordBytes), probe.PeakBytes);
    }

    private static async Task SetAsync(
        IAdminClient admin,
        ResourceType type,
        string resource,
        string name,
        string value
    ) =>
        await admin.IncrementalAlterConfigsAsync(
            new()
            {
                [new ConfigResource { Type = type, Name = resource }] =
                [
                    new ConfigEntry
                    {
                        Name = name,
                        Value = value,
                        IncrementalOperation = AlterConfigOpType.Set,
                    },
                ],
            }
        );

    /// <summary>
    /// The lookup is cheap: timestamps increase through the load, so the time index points near its end.
    /// </summary>
    private async Task<bool> IsCompactedAsync(IAdminClient admin, KafkaPartition partition)
    {
        var spec = OffsetSpec.ForTimestamp(TimestampMs(minutes: 30));
        var found = await admin.ListOffsetsAsync([
            new TopicPartitionOffsetSpec { TopicPartition = partition, OffsetSpec = spec },
        ]);
        return found.ResultInfos[0].TopicPartitionOffsetError.Offset.Value > records;
    }

    private async Task FillAsync(Topic topic)
    {
        using var connection = KafkaConnection.Open(topic.Leaders[0]);
        var clock = Stopwatch.StartNew();
        foreach (var batch in Batches())
        {
            while (Send(batch) is not ErrorCode.None and var error)
            {
                // A broker may advertise itself as a new partition's leader before it is ready to lead.
                var isEarly =
                    error is ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition
                    && clock.Elapsed < WaitMax;
                if (!isEarly)
                    throw new InvalidOperationException($"{system.Name} refused a batch: {error}.");
                await Task.Delay(LookInterval);
            }
        }

        ErrorCode Send(byte[] batch)
        {
            connection.Send(ProduceFrames.Build(topic.Name, partition: 0, variant: 0, acks: -1, batch).Bytes);
            return ProduceFrames.ReadAnswer(connection.Receive().Span).Error;
        }
    }

    private IEnumerable<byte[]> Batches()
    {
        var options = new RecordBatchOptions { Codec = codec };
        var (builder, random, keyBytes, value) = (
            new RecordBatchBuilder(options),
            new Random(1),
            new byte[sizeof(long)],
            _values.NewBuffer()
        );
        for (var offset = 0L; offset < records + 3L; offset++)
        {
            var (key, minutes) = (offset - records) switch
            {
                < 0 => (random.Next(keys), 20.0 * offset / records),
                < 2 => (keys, 30),
                _ => (keys + 1, 120),
            };
            BinaryPrimitives.WriteInt64BigEndian(keyBytes, key);
            RecordValues.Number(value, _latest[key] = offset, random.Next());
            builder.Append(TimestampMs(minutes), keyBytes, value);
            if (builder.UncompressedBytes < BatchBytes && offset + 1 < records)
                continue;
            yield return builder.ToArray();
            builder.Reset(options);
        }
    }

    private long TimestampMs(double minutes) => _firstTimestampMs + (long)(minutes * 60_000);

    private void Verify(KafkaPartition partition)
    {
        var config = new ConsumerConfig(Brokers.Of(system))
        {
            GroupId = "unused",
            EnableAutoCommit = false,
            CheckCrcs = true,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<long, byte[]>(config).Build();
        consumer.Assign(new TopicPartitionOffset(partition, 0));
        foreach (var offset in _latest.Where(static offset => offset >= 0).Order())
        {
            var record = consumer.Consume(WaitMax);
            if (
                record?.Offset.Value != offset
                || _latest[record.Message.Key] != offset
                || !_values.Is(record.Message.Value, offset)
            )
                throw new InvalidOperationException(
                    $"{system.Name} should have the record at {offset} next, and has the one at {record?.Offset}."
                );
        }
    }
}

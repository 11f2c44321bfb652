using System.Buffers;
using System.Text;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>A record at its place. Every record of a run has a different value.</summary>
internal readonly record struct Record(TopicPartition Partition, long Offset, string Value)
{
    /// <summary>Set only in a fetched record, so it is not compared.</summary>
    internal long TimestampMs { get; init; }

    public bool Equals(Record other) => (Partition, Offset, Value) == (other.Partition, other.Offset, other.Value);

    public override int GetHashCode() => HashCode.Combine(Offset, Value);

    public override string ToString() => $"{Value} at {Partition} offset {Offset}";
}

/// <summary>Encodes and decodes record batches.</summary>
internal static class Batches
{
    internal static ProduceRequest Produce(
        KafkaClient client,
        TopicPartition partition,
        RecordBatchOptions producer,
        IEnumerable<string> values
    )
    {
        var batch = new RecordBatchBuilder(producer);
        var timestamp = (client.Time.GetUtcNow() - client.RecordAge).ToUnixTimeMilliseconds();
        foreach (var value in values)
            batch.Append(timestamp, default, Encoding.UTF8.GetBytes(value));
        return Produce(client, partition, batch);
    }

    internal static ProduceRequest Produce(KafkaClient client, TopicPartition partition, RecordBatchBuilder batch)
    {
        ProduceRequest.PartitionProduceData data = new()
        {
            Index = partition.Partition,
            Records = batch.ToArray().AsMemory(),
        };
        return new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)client.RequestTimeout.TotalMilliseconds / 2,
            TopicData = [new() { Name = partition.Topic, PartitionData = [data] }],
        };
    }

    /// <summary>Decodes the records, without markers and without the records of aborted transactions.</summary>
    /// <returns>The offset after the last complete batch; null if there is none.</returns>
    internal static long? Read(
        TopicPartition partition,
        ReadOnlySpan<byte> batches,
        IEnumerable<FetchResponse.AbortedTransaction> aborted,
        List<Record> records
    )
    {
        var upcoming = new Queue<FetchResponse.AbortedTransaction>(aborted.OrderBy(static each => each.FirstOffset));
        var abortingProducers = new HashSet<long>();
        long? end = null;
        for (; RecordBatch.ReadFrame(batches, out var length) == OperationStatus.Done; batches = batches[length..])
        {
            var header = new RecordBatchHeader(batches);
            end = header.LastOffset.Value + 1;
            while (upcoming.TryPeek(out var next) && next.FirstOffset < end)
                abortingProducers.Add(upcoming.Dequeue().ProducerId);
            if (ControlBatch.TryRead(batches[..length], out var marker) && marker.Type == ControlRecordType.Abort)
                abortingProducers.Remove(header.ProducerId);
            if (header.IsControl || (header.IsTransactional && abortingProducers.Contains(header.ProducerId)))
                continue;
            using var reader = new RecordBatchReader(batches[..length], RecordBatch.DefaultBytesMax);
            for (var each = reader.Records; each.MoveNext(); )
            {
                var offset = header.BaseOffset.Value + each.Current.OffsetDelta;
                records.Add(
                    new(partition, offset, Encoding.UTF8.GetString(each.Current.Value.Span))
                    {
                        TimestampMs = header.BaseTimestamp + each.Current.TimestampDelta,
                    }
                );
            }
        }

        return end;
    }
}

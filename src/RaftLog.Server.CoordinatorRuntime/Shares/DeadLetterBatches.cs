using System.Globalization;
using System.Text;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions.Delivery;
using RaftLog.Replication.Shares;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>Builds one dead letter per failed record, with the headers of KIP-1191.</summary>
internal sealed class DeadLetterBatches(FailedRecords failed, long nowMs)
{
    /// <summary>The prefix of the headers that describe a dead letter's origin.</summary>
    internal const string HeaderPrefix = "__dlq.errors.";

    private const int BatchBytesTarget = 256 << 10;

    private readonly Queue<ShareRange> _remaining = new(
        failed.Ranges.SelectMany(
            static range => Enumerable.Range(0, (int)range.Count),
            static (range, i) => range with { First = range.First + i, End = range.First + i + 1 }
        )
    );
    private readonly RecordBatchBuilder _builder = new();
    private readonly List<byte[]> _batches = [];
    private CompressionCodec _codec;

    internal List<byte[]> Build(bool copiesRecords)
    {
        foreach (var batch in copiesRecords ? failed.Batches : [])
        {
            var header = new RecordBatchHeader(batch.Span);
            AddWithoutCopiesBelow(header.BaseOffset);
            if (_remaining.TryPeek(out var next) && next.First <= header.LastOffset)
                AddCopies(batch.Span);
        }

        AddWithoutCopiesBelow(failed.Ranges[^1].End);
        CloseBatch();
        return _batches;
    }

    private static RecordHeader Header(string name, string value) =>
        new(HeaderPrefix + name, Encoding.UTF8.GetBytes(value));

    private static RecordHeader Header(string name, long value) =>
        Header(name, value.ToString(CultureInfo.InvariantCulture));

    private void AddCopies(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordBatchReader(batch, InternalProducer.DecompressedBytesMax);

        // The source's codec keeps a letter about as small as its record.
        if (reader.Header.Codec != _codec)
        {
            _codec = reader.Header.Codec;
            CloseBatch();
        }

        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            var offset = reader.Header.BaseOffset + record.OffsetDelta;
            AddWithoutCopiesBelow(offset);
            if (!_remaining.TryPeek(out var next) || next.First != offset)
                continue;

            List<RecordHeader> headers = [];
            foreach (var header in record.Headers)
                headers.Add(new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.ToArray()));
            headers.RemoveAll(static header => header.Key.StartsWith(HeaderPrefix, StringComparison.Ordinal));
            AddNext(record.Key, record.Value, headers);
        }
    }

    private void AddWithoutCopiesBelow(Offset end)
    {
        while (_remaining.TryPeek(out var next) && next.First < end)
            AddNext(NullableBytes.Null, NullableBytes.Null, []);
    }

    private void AddNext(NullableBytes key, NullableBytes value, List<RecordHeader> headers)
    {
        var record = _remaining.Dequeue();
        _builder.Append(
            nowMs,
            key,
            value,
            [
                .. headers,
                Header("topic", failed.Partition.Name.Topic),
                Header("partition", failed.Partition.Name.Partition),
                Header("offset", record.First.Value),
                Header("group", failed.GroupId),
                Header("delivery.count", record.DeliveryCount),
                // Tools match on these two values, so they are Kafka's.
                Header(
                    "message",
                    record.Status == DeliveryStatus.Rejected
                        ? "Offset rejected by client."
                        : "Offset delivery count exceeded the threshold."
                ),
            ]
        );
        if (_builder.UncompressedBytes >= BatchBytesTarget)
            CloseBatch();
    }

    private void CloseBatch()
    {
        if (_builder.Count > 0)
            _batches.Add(_builder.ToArray());
        _builder.Reset(new RecordBatchOptions { Codec = _codec });
    }
}

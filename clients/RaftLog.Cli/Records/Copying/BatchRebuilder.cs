using RaftLog.Client.Producing;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary>A batch for the target, without a producer yet.</summary>
/// <param name="Origins">The source partition and offset of each record.</param>
internal sealed record TargetBatch(byte[] Bytes, List<(int Partition, long Offset)> Origins);

/// <summary>
/// Regroups fetched records into batches for the target's partitions. Keys, values, headers and timestamps are copied
/// as they are stored. The same records and layout always give each partition the same sequence of records.
/// </summary>
/// <param name="topic">The source topic, for errors.</param>
/// <param name="layout">Maps the records to partitions.</param>
/// <param name="codec">The codec to write; null for that of each record's batch.</param>
/// <param name="batchBytesMax">The uncompressed size from which a batch gets no more records.</param>
/// <param name="skipped">For each target partition, the number of first records that it has already.</param>
internal sealed class BatchRebuilder(
    string topic,
    CopyLayout layout,
    CompressionCodec? codec,
    int batchBytesMax,
    Dictionary<int, long> skipped
)
{
    private const int DecompressedBytesMax = 1 << 30;
    private const int RecordOverheadMax = 40;
    private const int HeaderOverheadMax = 10;

    /// <summary>
    /// Records without a key go to one partition in runs of this many offsets, so that batches are large.
    /// </summary>
    private const int KeylessRun = 1000;

    private readonly KeyPartitioner? _partitioner = layout.Partitioner is { } kind ? new(kind, custom: null) : null;
    private readonly Dictionary<int, OpenBatch> _open = [];
    private readonly Dictionary<int, Queue<TargetBatch>> _closed = [];

    /// <summary>Null for a copy within one cluster.</summary>
    internal required SchemaIdCheck? SchemaIds { get; init; }

    /// <summary>The number of records read, including the skipped ones.</summary>
    internal long Records { get; private set; }

    /// <summary>The record with the lowest timestamp; null if none has one.</summary>
    internal (long TimestampMs, int Partition, long Offset)? Oldest { get; private set; }

    /// <returns>Each target partition's batches, in order.</returns>
    /// <exception cref="CliException">A batch cannot be decoded.</exception>
    internal Dictionary<int, Queue<TargetBatch>> Rebuild(IEnumerable<FetchedBatch> batches)
    {
        // The order of the fetches differs between runs.
        foreach (var batch in batches.OrderBy(static each => each.Partition))
            Add(batch);
        foreach (var (partition, open) in _open)
            Close(partition, open);
        return _closed;
    }

    private static int SizeOf(in RecordView record)
    {
        var bytes = RecordOverheadMax + record.Key.Span.Length + record.Value.Span.Length;
        foreach (var header in record.Headers)
            bytes += HeaderOverheadMax + header.Key.Length + header.Value.Span.Length;
        return bytes;
    }

    private void Add(FetchedBatch batch)
    {
        using var reader = new RecordBatchReader(batch.Bytes.Span, DecompressedBytesMax);
        var header = reader.Header;
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            var offset = header.BaseOffset.Value + record.OffsetDelta;
            if (offset < batch.From || offset >= batch.End)
                continue;
            var timestamp =
                header.TimestampType == TimestampType.LogAppendTime
                    ? header.MaxTimestamp
                    : unchecked(header.BaseTimestamp + record.TimestampDelta);
            Add(record, (batch.Partition, offset), timestamp, codec ?? header.Codec);
        }

        if (reader.Fault != RecordFault.None || records.Fault != RecordFault.None)
            throw new CliException(
                ExitCode.Failed,
                "The copy has stopped.",
                $"The batch of {topic}-{batch.Partition} at offset {header.BaseOffset} cannot be decoded ({(reader.Fault == RecordFault.None ? records.Fault : reader.Fault)}).",
                "Copy around it with --until and --from."
            );
    }

    private void Add(
        in RecordView record,
        (int Partition, long Offset) origin,
        long timestamp,
        CompressionCodec batchCodec
    )
    {
        Records++;
        SchemaIds?.Observe(record);
        if (timestamp >= 0 && !(Oldest?.TimestampMs <= timestamp))
            Oldest = (timestamp, origin.Partition, origin.Offset);
        var partition = _partitioner is null
            ? origin.Partition
            : _partitioner.PartitionOf(topic, record.Key, layout.Partitions)
                ?? (int)((origin.Partition + (origin.Offset / KeylessRun)) % layout.Partitions);
        if (skipped.GetValueOrDefault(partition) > 0)
        {
            skipped[partition]--;
            return;
        }

        if (
            _open.TryGetValue(partition, out var open)
            && (open.Codec != batchCodec || open.Builder.UncompressedBytes + SizeOf(record) > batchBytesMax)
        )
        {
            Close(partition, open);
            open = null;
        }

        open ??= _open[partition] = new(
            batchCodec,
            new RecordBatchBuilder(new RecordBatchOptions { Codec = batchCodec }),
            []
        );
        open.Builder.AppendCopy(record, open.Builder.Count, timestamp);
        open.Origins.Add(origin);
    }

    private void Close(int partition, OpenBatch open)
    {
        if (!_closed.TryGetValue(partition, out var queue))
            _closed.Add(partition, queue = []);
        queue.Enqueue(new TargetBatch(open.Builder.ToArray(), open.Origins));
    }

    private sealed record OpenBatch(
        CompressionCodec Codec,
        RecordBatchBuilder Builder,
        List<(int Partition, long Offset)> Origins
    );
}

using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Writing;
using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator.Branches;

/// <summary>A record as a reader gets it. A transactional record names its producer.</summary>
internal sealed record LoggedRecord(long Offset, byte[] Key, byte[]? Value, long TimestampMs, long? TransactionOf)
{
    /// <summary>Set instead of a key and a value.</summary>
    internal TransactionMarker? Marker { get; init; }

    /// <summary>The number that a producer of the model has given the record. No other record has it.</summary>
    internal int Token => BitConverter.ToInt32(Key);
}

/// <summary>Writes and reads one partition, and waits for each result.</summary>
internal sealed class ModelLog(ModelCluster cluster, Partition partition) : IProduceObserver
{
    private ProduceOutcome? _outcome;

    internal Partition Partition => partition;

    internal long Start => partition.Status.LogStartOffset.Value;

    internal long StableEnd => partition.Status.LastStableOffset.Value;

    internal long End => partition.Status.HighWatermark.Value;

    public void Produced(int slot, in ProduceOutcome outcome) => _outcome = outcome;

    public bool IsAwaited(int slot) => true;

    public void Paused(int slot, bool isPaused) { }

    /// <summary>Returns false if the partition rejects the producer.</summary>
    internal bool TryAppend(IReadOnlyList<(byte[] Key, byte[]? Value)> records, RecordBatchOptions? options = null)
    {
        options ??= RecordBatchOptions.Plain;
        var batch = new RecordBatchBuilder(options);
        foreach (var (key, value) in records)
            batch.Append(
                cluster.Bucket.Loop.NowMs,
                new NullableBytes(key),
                value is null ? NullableBytes.Null : new NullableBytes(value)
            );
        var produced = new ProducedBatch
        {
            Payload = batch.ToPayload(cluster.Broker.Payloads),
            RecordSpan = records.Count,
            ProducerId = options.ProducerId,
            ProducerEpoch = options.ProducerEpoch,
            BaseSequence = options.BaseSequence,
            IsTransactional = options.IsTransactional,
        };
        return Await(() => partition.Produce(produced, AckLevel.Quorum, this, 0)).Status == ProduceStatus.Ok;
    }

    internal void Append(IReadOnlyList<(byte[] Key, byte[]? Value)> records) => Invariant.Check(TryAppend(records));

    internal void AppendMarker(TransactionMarker marker, MarkerKind kind) =>
        Invariant.Check(Await(() => partition.AppendMarker(marker, kind, this, 0)).Status == ProduceStatus.Ok);

    /// <summary>Reads every record and marker, as a coordinator does.</summary>
    internal List<LoggedRecord> ReadAll() => Read(Start, onlyCommitted: false);

    /// <summary>Reads as a Kafka consumer with <c>read_committed</c> does.</summary>
    internal List<LoggedRecord> ReadCommitted(long from) => Read(from, onlyCommitted: true);

    internal static List<LoggedRecord> Parse(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordBatchReader(batch, batch.Length);
        var header = reader.Header;
        long? producer = header.IsTransactional ? header.ProducerId : null;
        if (ControlBatch.TryRead(batch, out var marker))
            return [new(header.BaseOffset.Value, [], null, marker.TimestampMs, producer) { Marker = marker }];
        List<LoggedRecord> found = [];
        for (var records = reader.Records; records.MoveNext(); )
        {
            var record = records.Current;
            var value = record.Value.IsNull ? null : record.Value.Span.ToArray();
            found.Add(
                new(
                    header.BaseOffset.Value + record.OffsetDelta,
                    record.Key.Span.ToArray(),
                    value,
                    header.BaseTimestamp,
                    producer
                )
            );
        }

        return found;
    }

    /// <summary>Reads as one fetch of a mirror does.</summary>
    internal (List<byte[]> Batches, Offset End) ReadBatches(long from)
    {
        if (from >= End)
            return ([], new Offset(from));
        using var batches = Fetch(new Offset(from), onlyCommitted: false).Batches!; // Fetch has checked it.
        return (
            [
                .. batches
                    .Batches.ToArray()
                    .Where(static batch => new RecordBatchHeader(batch.Span).RecordsCount > 0)
                    .Select(static batch => batch.ToArray()),
            ],
            batches.EndOffset
        );
    }

    private PartitionRead Fetch(Offset from, bool onlyCommitted)
    {
        var read = cluster.Broker.Await(() =>
            partition.ReadFromDisk(from, 1 << 20, atLeastOne: true, onlyCommitted)
                is { Status: not ReadStatus.Remote } local
                ? Task.FromResult(local)
                : partition.Tiering.ReadAsync(from, 1 << 20, atLeastOne: true, onlyCommitted)
        );
        return read.Batches is null
            ? throw new ViolationException("RecordsStay", $"{partition.Name} at {from}: {read.Status}")
            : read;
    }

    private List<LoggedRecord> Read(long from, bool onlyCommitted)
    {
        List<LoggedRecord> found = [];
        for (var next = new Offset(from); next.Value < (onlyCommitted ? StableEnd : End); )
        {
            var read = Fetch(next, onlyCommitted);
            using var batches = read.Batches!; // Fetch has checked it.
            var aborted = onlyCommitted ? read.ListAborted().ToList() : [];
            foreach (var record in batches.Batches.ToArray().SelectMany(static batch => Parse(batch.Span)))
            {
                var (producer, offset) = (record.TransactionOf, record.Offset);
                var isAborted = aborted.Exists(each => each.ProducerId == producer && each.FirstOffset.Value <= offset);
                if (record.Marker?.Type == ControlRecordType.Abort)
                    aborted.RemoveAll(each => each.ProducerId == producer && each.FirstOffset.Value <= offset);
                if (offset >= next.Value && !(onlyCommitted && (isAborted || record.Marker is not null)))
                    found.Add(record);
            }

            next = batches.EndOffset;
        }

        return found;
    }

    private ProduceOutcome Await(Action append)
    {
        _outcome = null;
        cluster.Broker.Run(append);
        cluster.Bucket.Loop.RunUntil(() => _outcome is not null, "an append");
        return _outcome!.Value; // RunUntil has waited for it.
    }
}

namespace RaftLog.Records;

/// <summary>Batch metadata collected during validation, so that later stages need not parse the batch again.</summary>
public readonly record struct BatchSummary
{
    /// <summary>The number of records.</summary>
    public int RecordsCount { get; init; }

    /// <summary>The last record's offset minus the first record's offset.</summary>
    public int LastOffsetDelta { get; init; }

    /// <summary>
    /// The largest record timestamp; -1 if no record has a timestamp. With <see cref="TimestampType.LogAppendTime"/>,
    /// this is the time of the append.
    /// </summary>
    public long MaxTimestamp { get; init; }

    /// <summary>Offset delta of the earliest record that has <see cref="MaxTimestamp"/>.</summary>
    public int MaxTimestampOffsetDelta { get; init; }

    /// <summary>
    /// True if the header's max timestamp is wrong. Call <see cref="RecordBatch.RepairMaxTimestamp"/> before the
    /// append.
    /// </summary>
    public bool MaxTimestampNeedsRepair { get; init; }

    /// <summary>The producer id; -1 if the producer is not idempotent.</summary>
    public long ProducerId { get; init; }

    /// <summary>The producer epoch; meaningful only with a producer id.</summary>
    public short ProducerEpoch { get; init; }

    /// <summary>Sequence number of the first record; meaningful with a producer id.</summary>
    public int BaseSequence { get; init; }

    /// <summary>The compression codec.</summary>
    public CompressionCodec Codec { get; init; }

    /// <summary>Whether the batch belongs to a transaction.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>
    /// The index of the first rejected record, for <c>record_errors</c>; -1 if no single record is at fault.
    /// <see cref="BatchValidator.ListRejections"/> finds the other rejected records.
    /// </summary>
    public int FaultyRecordIndex { get; init; }

    /// <summary>The number of bytes that validation decompressed. Also set for a rejected batch.</summary>
    public int DecompressedBytes { get; init; }
}

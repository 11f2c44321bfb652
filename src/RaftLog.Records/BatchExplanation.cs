namespace RaftLog.Records;

/// <summary>Builds the error message for a rejected batch, with the offending value and the limit.</summary>
public static class BatchExplanation
{
    /// <summary>Returns the message for a result of <see cref="BatchValidator.Validate"/>.</summary>
    /// <param name="result">The validation result.</param>
    /// <param name="records">The bytes that were validated.</param>
    /// <param name="rules">The rules that were applied.</param>
    public static string Of(BatchValidationResult result, ReadOnlySpan<byte> records, in BatchValidationRules rules) =>
        result switch
        {
            BatchValidationResult.Valid => "The batch is valid.",
            BatchValidationResult.Empty =>
                "A produce request must have exactly one record batch for each partition, but this partition has none.",
            BatchValidationResult.Truncated =>
                $"The record batch is truncated: it has {records.Length} bytes, fewer than its header or length field requires.",
            BatchValidationResult.MagicObsolete =>
                $"Message format {records[RecordBatchHeader.MagicAt]} is not supported; send record batches (magic 2).",
            BatchValidationResult.MagicUnknown =>
                $"The batch has an unknown message format (magic {records[RecordBatchHeader.MagicAt]}).",
            _ => OfHeader(result, new RecordBatchHeader(records), records, rules),
        };

    /// <summary>Handles the results that imply a complete batch header.</summary>
    private static string OfHeader(
        BatchValidationResult result,
        RecordBatchHeader header,
        ReadOnlySpan<byte> records,
        in BatchValidationRules rules
    ) =>
        result switch
        {
            BatchValidationResult.MoreThanOneBatch =>
                $"A produce request must have exactly one record batch for each partition; {records.Length - header.TotalBytes} bytes follow the first.",
            BatchValidationResult.LengthInvalid =>
                $"The record batch's length field is {header.BatchLength}, which is smaller than a batch header.",
            BatchValidationResult.TooLarge =>
                $"The record batch has {header.TotalBytes} bytes; the topic accepts at most {rules.BatchBytesMax} (max.message.bytes).",
            BatchValidationResult.CrcMismatch =>
                $"The record batch is corrupt: stored CRC {header.Crc:x8}, computed CRC {RecordBatch.ComputeCrc(records):x8}.",
            BatchValidationResult.BaseOffsetNotZero =>
                $"The base offset of a produced record batch must be 0, but is {header.BaseOffset.Value}.",
            BatchValidationResult.AttributesInvalid =>
                $"The record batch sets unknown attribute bits (0x{(short)header.Attributes:x4}).",
            BatchValidationResult.DeleteHorizonSet => "Clients may not set a batch's delete horizon.",
            BatchValidationResult.ControlBatch => "Clients may not write control batches.",
            BatchValidationResult.LogAppendTimeSet => "Clients may not set a batch's timestamp type to LogAppendTime.",
            BatchValidationResult.CodecUnknown =>
                $"The record batch uses unknown compression codec {(int)header.Codec}.",
            BatchValidationResult.CodecNotAllowed => "zstd needs produce request version 7 or later.",
            BatchValidationResult.RecordsCountInvalid =>
                $"The batch's record count must be positive and one more than its last offset delta ({header.LastOffsetDelta}), but is {header.RecordsCount}.",
            BatchValidationResult.ProducerEpochInvalid =>
                $"A batch with a producer id needs a producer epoch of 0 or more, not {header.ProducerEpoch}.",
            BatchValidationResult.BaseSequenceInvalid =>
                $"A batch with a producer id needs a base sequence of 0 or more, not {header.BaseSequence}.",
            BatchValidationResult.TransactionalWithoutProducerId => "A transactional batch needs a producer id.",
            BatchValidationResult.TransactionalNotAllowed =>
                "A transactional batch requires a transactional id that the client is authorized to write to, and transaction support on every broker.",
            BatchValidationResult.CompressionInvalid when header.Codec == CompressionCodec.Lz4 =>
                "The batch's records cannot be decompressed by all clients: the Java client requires one complete lz4 frame of version 1 with independent blocks, no"
                    + " dictionary and a valid header checksum.",
            BatchValidationResult.CompressionInvalid => $"The batch's records cannot be decompressed ({header.Codec}).",
            BatchValidationResult.DecompressedTooLarge =>
                $"The batch's records decompress to more than {rules.DecompressedBytesMax} bytes, the broker's limit.",
            BatchValidationResult.RecordMalformed => "The batch's records are malformed.",
            BatchValidationResult.OffsetDeltaNotSequential =>
                "The offset deltas of a batch's records must be 0, 1, 2 and so on.",
            BatchValidationResult.KeyMissing => "A compacted topic cannot accept a record without key.",
            BatchValidationResult.TimestampOutOfRange =>
                $"The timestamps of a batch's records must be within [{rules.EarliestMs}, {rules.LatestMs}].",
            _ => "The batch was rejected.",
        };
}

using System.Runtime.CompilerServices;
using RaftLog.Records.Compression;

namespace RaftLog.Records;

/// <summary>
/// Validates a produced batch once, so that later stages can pass its bytes through. Checks the header and CRC first,
/// then every record. Compressed batches are streamed, and the decompressed data is discarded. Does not allocate for
/// uncompressed batches, and never throws on bad input.
/// </summary>
/// <remarks>
/// Stricter than Kafka (docs/reference/kafka-compatibility.md, Requests): Kafka rebuilds a batch whose inner offsets
/// are not consecutive, whereas RaftLog rejects it. No client that uses format 2 sends such a batch.
/// </remarks>
public static class BatchValidator
{
    /// <summary>Validates one partition's records in a Produce request.</summary>
    /// <param name="records">The request's records field: exactly one batch.</param>
    /// <param name="rules">The topic's and the request's constraints.</param>
    /// <param name="summary">
    /// Fully populated for a valid batch. Otherwise only <c>DecompressedBytes</c> and
    /// <see cref="BatchSummary.FaultyRecordIndex"/> are meaningful; the index is -1 unless a single record is at fault.
    /// </param>
    public static BatchValidationResult Validate(
        ReadOnlySpan<byte> records,
        in BatchValidationRules rules,
        out BatchSummary summary
    )
    {
        summary = new BatchSummary { FaultyRecordIndex = -1 };
        var result = CheckFrame(records, rules);
        if (result != BatchValidationResult.Valid)
            return result;
        var header = new RecordBatchHeader(records);
        result = CheckHeader(header, rules);
        if (result != BatchValidationResult.Valid)
            return result;

        if (!IsJavaCompatible(header.Codec, records[RecordBatchHeader.Bytes..]))
            return BatchValidationResult.CompressionInvalid;

        var scanner = new RecordScanner(records, rules.DecompressedBytesMax);
        try
        {
            result = ScanRecords(ref scanner, header, rules, out summary);
            summary = summary with { DecompressedBytes = scanner.DecompressedBytes };
            return result;
        }
        finally
        {
            scanner.Dispose();
        }
    }

    /// <summary>
    /// Lists the invalid records of a rejected batch; <see cref="Validate"/> reports only the first. Stops at a record
    /// that cannot be parsed.
    /// </summary>
    /// <param name="records">The bytes that were passed to <see cref="Validate"/>.</param>
    /// <param name="rules">The same rules.</param>
    /// <param name="namedMax">The maximum number of records to list.</param>
    /// <param name="count">The total number of invalid records.</param>
    public static IReadOnlyList<RecordRejection> ListRejections(
        ReadOnlySpan<byte> records,
        in BatchValidationRules rules,
        int namedMax,
        out int count
    )
    {
        count = 0;
        var rejections = new List<RecordRejection>();
        var validator = new RecordValidator(new RecordBatchHeader(records), rules);
        var scanner = new RecordScanner(records, rules.DecompressedBytesMax);
        try
        {
            for (var index = 0; scanner.MoveNext(); index++)
            {
                var reason = validator.CheckRecord(scanner, index, out var timestamp);
                if (reason == BatchValidationResult.Valid || ++count > namedMax)
                    continue;
                rejections.Add(
                    new RecordRejection(
                        index,
                        reason,
                        reason == BatchValidationResult.OffsetDeltaNotSequential ? scanner.OffsetDelta : timestamp
                    )
                );
            }
        }
        finally
        {
            scanner.Dispose();
        }

        return rejections;
    }

    private static BatchValidationResult CheckFrame(ReadOnlySpan<byte> records, in BatchValidationRules rules)
    {
        if (records.IsEmpty)
            return BatchValidationResult.Empty;
        if (records.Length <= RecordBatchHeader.MagicAt)
            return BatchValidationResult.Truncated;
        var magic = records[RecordBatchHeader.MagicAt];
        if (magic < RecordBatchHeader.CurrentMagic)
            return BatchValidationResult.MagicObsolete;
        if (magic > RecordBatchHeader.CurrentMagic)
            return BatchValidationResult.MagicUnknown;
        if (records.Length < RecordBatchHeader.Bytes)
            return BatchValidationResult.Truncated;
        var total = new RecordBatchHeader(records).TotalBytes;
        if (total < RecordBatchHeader.Bytes)
            return BatchValidationResult.LengthInvalid;
        if (total > rules.BatchBytesMax)
            return BatchValidationResult.TooLarge;
        if (total > records.Length)
            return BatchValidationResult.Truncated;
        if (total < records.Length)
            return BatchValidationResult.MoreThanOneBatch;
        return RecordBatch.HasValidCrc(records) ? BatchValidationResult.Valid : BatchValidationResult.CrcMismatch;
    }

    private static BatchValidationResult CheckHeader(RecordBatchHeader header, in BatchValidationRules rules)
    {
        if (header.BaseOffset.Value != 0)
            return BatchValidationResult.BaseOffsetNotZero;
        if ((header.Attributes & BatchAttributes.Reserved) != 0)
            return BatchValidationResult.AttributesInvalid;
        if (header.HasDeleteHorizon)
            return BatchValidationResult.DeleteHorizonSet;
        if (header.IsTransactional && !rules.AllowTransactional)
            return BatchValidationResult.TransactionalNotAllowed;
        if (header.IsControl)
            return BatchValidationResult.ControlBatch;
        if (header.TimestampType == TimestampType.LogAppendTime)
            return BatchValidationResult.LogAppendTimeSet;
        if (!RecordCompression.IsKnown(header.Codec))
            return BatchValidationResult.CodecUnknown;
        if (header.Codec == CompressionCodec.Zstd && !rules.AllowZstd)
            return BatchValidationResult.CodecNotAllowed;

        // Use long arithmetic, so that a last offset delta of 2^31 - 1 cannot overflow.
        if (header.RecordsCount <= 0 || header.RecordsCount != header.LastOffsetDelta + 1L)
            return BatchValidationResult.RecordsCountInvalid;
        if (header.ProducerId >= 0)
        {
            if (header.ProducerEpoch < 0)
                return BatchValidationResult.ProducerEpochInvalid;
            if (header.BaseSequence < 0)
                return BatchValidationResult.BaseSequenceInvalid;
        }

        return header.IsTransactional && header.ProducerId < 0
            ? BatchValidationResult.TransactionalWithoutProducerId
            : BatchValidationResult.Valid;
    }

    /// <summary>
    /// Rejects data that RaftLog can decode but Kafka's Java client cannot. A Java consumer would stall permanently at
    /// such a batch.
    /// </summary>
    private static bool IsJavaCompatible(CompressionCodec codec, ReadOnlySpan<byte> block) =>
        codec switch
        {
            CompressionCodec.Lz4 => Lz4Framing.IsJavaCompatible(block),
            CompressionCodec.Snappy => SnappyBlock.IsJavaCompatible(block),
            _ => true,
        };

    private static BatchValidationResult ScanRecords(
        ref RecordScanner records,
        RecordBatchHeader header,
        in BatchValidationRules rules,
        out BatchSummary summary
    )
    {
        var validator = new RecordValidator(header, rules);
        var checkTimestamps = rules.TimestampType == TimestampType.CreateTime;
        var maxTimestamp = RecordBatchHeader.NoTimestamp;
        var maxTimestampAt = 0;
        var index = 0;
        while (records.MoveNext())
        {
            var result = validator.CheckRecord(records, index, out var timestamp);
            if (result != BatchValidationResult.Valid)
                return Reject(result, index, out summary);
            if (timestamp > maxTimestamp)
            {
                maxTimestamp = timestamp;
                maxTimestampAt = index;
            }

            index++;
        }

        if (records.Fault != RecordFault.None)
            return Reject(ResultOf(records.Fault), -1, out summary);
        summary = new BatchSummary
        {
            RecordsCount = header.RecordsCount,
            LastOffsetDelta = header.LastOffsetDelta,
            MaxTimestamp = checkTimestamps ? maxTimestamp : rules.NowMs,
            MaxTimestampOffsetDelta = checkTimestamps ? maxTimestampAt : 0,
            MaxTimestampNeedsRepair = checkTimestamps && maxTimestamp != header.MaxTimestamp,
            ProducerId = header.ProducerId,
            ProducerEpoch = header.ProducerEpoch,
            BaseSequence = header.BaseSequence,
            Codec = header.Codec,
            IsTransactional = header.IsTransactional,
            FaultyRecordIndex = -1,
        };
        return BatchValidationResult.Valid;
    }

    private static BatchValidationResult ResultOf(RecordFault fault) =>
        fault switch
        {
            RecordFault.CompressionInvalid => BatchValidationResult.CompressionInvalid,
            RecordFault.DecompressedTooLarge => BatchValidationResult.DecompressedTooLarge,
            _ => BatchValidationResult.RecordMalformed,
        };

    private static BatchValidationResult Reject(BatchValidationResult result, int index, out BatchSummary summary)
    {
        summary = new BatchSummary { FaultyRecordIndex = index };
        return result;
    }

    /// <summary>Validates individual records against the topic's rules.</summary>
    private readonly struct RecordValidator(RecordBatchHeader header, in BatchValidationRules rules)
    {
        private readonly long _baseTimestamp = header.BaseTimestamp;
        private readonly long _earliest = rules.EarliestMs;
        private readonly long _latest = rules.LatestMs;
        private readonly bool _requireKeys = rules.RequireKeys;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public BatchValidationResult CheckRecord(in RecordScanner record, int index, out long timestamp)
        {
            var delta = record.TimestampDelta;
            timestamp = unchecked(_baseTimestamp + delta);
            if (record.OffsetDelta != index)
                return BatchValidationResult.OffsetDeltaNotSequential;
            if (_requireKeys && !record.HasKey)
                return BatchValidationResult.KeyMissing;
            var wrapped = ((_baseTimestamp ^ timestamp) & (delta ^ timestamp)) < 0;
            return
                wrapped
                || ((timestamp < _earliest || timestamp > _latest) && timestamp != RecordBatchHeader.NoTimestamp)
                ? BatchValidationResult.TimestampOutOfRange
                : BatchValidationResult.Valid;
        }
    }
}

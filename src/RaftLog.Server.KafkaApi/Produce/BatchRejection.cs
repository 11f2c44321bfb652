using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>The reason that a batch was rejected.</summary>
internal sealed record BatchRejection(ErrorCode Error, string Message)
{
    /// <summary>
    /// The maximum number of record errors per response. Their messages can be larger than the records.
    /// </summary>
    internal const int RecordErrorsMax = 10_000;

    private const int ErrorsInMessage = 3;

    /// <summary>The invalid records, each with a message. Empty if the error applies to the whole batch.</summary>
    internal IReadOnlyList<RecordError> RecordErrors { get; init; } = [];

    /// <summary>Creates the rejection for a validation result.</summary>
    /// <param name="result">The validation result.</param>
    /// <param name="records">The validated batch.</param>
    /// <param name="rules">The validation rules.</param>
    /// <param name="partition">The target partition.</param>
    /// <param name="recordErrorsLeft">The number of additional record errors that the response can include.</param>
    internal static BatchRejection Of(
        BatchValidationResult result,
        ReadOnlySpan<byte> records,
        in BatchValidationRules rules,
        TopicPartition partition,
        int recordErrorsLeft
    ) =>
        result switch
        {
            BatchValidationResult.OffsetDeltaNotSequential
            or BatchValidationResult.KeyMissing
            or BatchValidationResult.TimestampOutOfRange => OfRecords(records, rules, partition, recordErrorsLeft),
            _ => new BatchRejection(ErrorOf(result), BatchExplanation.Of(result, records, rules)),
        };

    /// <summary>
    /// Lists as many invalid records as fit, and at least those quoted in the message. Uses Kafka's codes and wording,
    /// which clients display.
    /// </summary>
    private static BatchRejection OfRecords(
        ReadOnlySpan<byte> records,
        in BatchValidationRules rules,
        TopicPartition partition,
        int recordErrorsLeft
    )
    {
        var errors = new List<RecordError>();
        var error = ErrorCode.InvalidRecord;
        var keyMissing = $"Compacted topic cannot accept message without key in topic partition {partition}";
        var rejections = BatchValidator.ListRejections(records, rules, RecordErrorsMax, out var count);
        foreach (var rejection in rejections)
        {
            if (rejection.Reason == BatchValidationResult.TimestampOutOfRange)
                error = ErrorCode.InvalidTimestamp;
            if (errors.Count >= Math.Max(recordErrorsLeft, ErrorsInMessage))
                continue;
            errors.Add(
                new RecordError(
                    rejection.Index,
                    rejection.Reason switch
                    {
                        BatchValidationResult.KeyMissing => keyMissing,
                        BatchValidationResult.TimestampOutOfRange =>
                            $"Timestamp {rejection.Value} of message with offset {rejection.Index} is out of range. "
                                + $"The timestamp should be within [{rules.EarliestMs}, {rules.LatestMs}]",
                        _ =>
                            $"The offset delta of record {rejection.Index} must be {rejection.Index}, but is {rejection.Value}, in topic partition {partition}",
                    }
                )
            );
        }

        var message =
            error == ErrorCode.InvalidTimestamp
                ? "One or more records have been rejected due to invalid timestamp"
                : $"One or more records have been rejected due to {count} record errors in total, and only showing the first three errors at most: "
                    + $"[{string.Join(", ", errors.Take(ErrorsInMessage))}]";
        return new BatchRejection(error, message) { RecordErrors = errors };
    }

    internal static ErrorCode ErrorOf(BatchValidationResult result) =>
        result switch
        {
            BatchValidationResult.Truncated
            or BatchValidationResult.LengthInvalid
            or BatchValidationResult.CrcMismatch => ErrorCode.CorruptMessage,

            // As in Kafka. CORRUPT_MESSAGE would make clients retry a batch that can never be decompressed.
            BatchValidationResult.CompressionInvalid => ErrorCode.UnknownServerError,
            BatchValidationResult.TooLarge or BatchValidationResult.DecompressedTooLarge => ErrorCode.MessageTooLarge,
            BatchValidationResult.LogAppendTimeSet => ErrorCode.InvalidTimestamp,
            BatchValidationResult.CodecUnknown or BatchValidationResult.CodecNotAllowed =>
                ErrorCode.UnsupportedCompressionType,

            BatchValidationResult.TransactionalNotAllowed => ErrorCode.TransactionalIdAuthorizationFailed,
            BatchValidationResult.Valid => throw new InvariantBrokenException("A valid batch cannot be rejected."),
            _ => ErrorCode.InvalidRecord,
        };

    /// <summary>The error for one record.</summary>
    /// <param name="BatchIndex">The record's zero-based index in the batch.</param>
    /// <param name="Message">The error message for the response.</param>
    internal readonly record struct RecordError(int BatchIndex, string Message)
    {
        public override string ToString() => $"RecordError(batchIndex={BatchIndex}, message='{Message}')";
    }
}

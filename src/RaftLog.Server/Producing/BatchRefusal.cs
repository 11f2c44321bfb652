using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.Producing;

/// <summary>Why a batch is not appended.</summary>
/// <param name="Error">The partition's error.</param>
/// <param name="Message">A sentence for the response.</param>
internal sealed record BatchRefusal(ErrorCode Error, string Message)
{
    /// <summary>How many records an answer names at most: their texts may take more room than the records did.</summary>
    internal const int RecordErrorsMax = 10_000;

    private const int ErrorsInMessage = 3;

    /// <summary>The records to blame, with a sentence for each; empty when the batch as a whole is.</summary>
    internal IReadOnlyList<RecordError> RecordErrors { get; private init; } = [];

    /// <summary>The refusal that stands for a validation result.</summary>
    /// <param name="result">What the validation said.</param>
    /// <param name="records">What was validated.</param>
    /// <param name="rules">By which rules.</param>
    /// <param name="partition">Where it was to go.</param>
    /// <param name="room">How many more records the answer can name.</param>
    internal static BatchRefusal Of(
        BatchValidationResult result, ReadOnlySpan<byte> records, in BatchValidationRules rules, TopicPartition partition, int room) => result switch
        {
            BatchValidationResult.OffsetDeltaNotSequential or
            BatchValidationResult.KeyMissing or
            BatchValidationResult.TimestampOutOfRange => OfRecords(records, rules, partition, room),
            _ => new BatchRefusal(ErrorOf(result), BatchExplanation.Of(result, records, rules)),
        };

    /// <summary>Names the records to blame, as many as there is room for and those of the message; codes and texts are Kafka's, which clients show.</summary>
    private static BatchRefusal OfRecords(ReadOnlySpan<byte> records, in BatchValidationRules rules, TopicPartition partition, int room)
    {
        var errors = new List<RecordError>();
        var error = ErrorCode.InvalidRecord;
        var keyMissing = $"Compacted topic cannot accept message without key in topic partition {partition}";
        var refusals = BatchValidator.ListRefusals(records, rules, RecordErrorsMax, out var count);
        foreach (var refusal in refusals)
        {
            if (refusal.Reason == BatchValidationResult.TimestampOutOfRange) error = ErrorCode.InvalidTimestamp;
            if (errors.Count >= Math.Max(room, ErrorsInMessage)) continue;
            errors.Add(new RecordError(refusal.Index, refusal.Reason switch
            {
                BatchValidationResult.KeyMissing => keyMissing,
                BatchValidationResult.TimestampOutOfRange => $"Timestamp {refusal.Value} of message with offset {refusal.Index} is out of range. "
                    + $"The timestamp should be within [{rules.EarliestMs}, {rules.LatestMs}]",
                _ => $"The offset delta of record {refusal.Index} must be {refusal.Index}, is {refusal.Value}, in topic partition {partition}",
            }));
        }

        var message = error == ErrorCode.InvalidTimestamp
            ? "One or more records have been rejected due to invalid timestamp"
            : $"One or more records have been rejected due to {count} record errors in total, and only showing the first three errors at most: "
                + $"[{string.Join(", ", errors.Take(ErrorsInMessage))}]";
        return new BatchRefusal(error, message) { RecordErrors = errors };
    }

    private static ErrorCode ErrorOf(BatchValidationResult result) => result switch
    {
        BatchValidationResult.Truncated or
        BatchValidationResult.LengthInvalid or
        BatchValidationResult.CrcMismatch => ErrorCode.CorruptMessage,

        // Kafka's answer. Clients would send a corrupt batch again, and this one will never be readable.
        BatchValidationResult.CompressionInvalid => ErrorCode.UnknownServerError,
        BatchValidationResult.TooLarge or
        BatchValidationResult.DecompressedTooLarge => ErrorCode.MessageTooLarge,
        BatchValidationResult.LogAppendTimeSet => ErrorCode.InvalidTimestamp,
        BatchValidationResult.CodecUnknown or
        BatchValidationResult.CodecNotAllowed => ErrorCode.UnsupportedCompressionType,

        BatchValidationResult.TransactionalNotAllowed => ErrorCode.TransactionalIdAuthorizationFailed,
        BatchValidationResult.Valid => throw new InvariantBrokenException("A valid batch is not refused."),
        _ => ErrorCode.InvalidRecord,
    };

    /// <summary>What is wrong with one record.</summary>
    /// <param name="BatchIndex">Its place in the batch, from 0.</param>
    /// <param name="Message">A sentence for the response.</param>
    internal readonly record struct RecordError(int BatchIndex, string Message)
    {
        /// <summary>As it shows in the message about the whole batch.</summary>
        public override string ToString() => $"RecordError(batchIndex={BatchIndex}, message='{Message}')";
    }
}

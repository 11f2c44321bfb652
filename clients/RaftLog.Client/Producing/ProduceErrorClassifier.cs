namespace RaftLog.Client.Producing;

/// <summary>Classifies the error code of a produce response.</summary>
internal static class ProduceErrorClassifier
{
    internal static BatchAttemptOutcome Of(ErrorCode code) =>
        code switch
        {
            // A duplicate means that an earlier attempt was written.
            ErrorCode.None or ErrorCode.DuplicateSequenceNumber => BatchAttemptOutcome.Written,

            // The batch was appended but not confirmed as replicated, or the outcome is unknown. A broker that loses
            // leadership or its replica also returns these errors for batches that it has appended.
            ErrorCode.RequestTimedOut
            or ErrorCode.NotEnoughReplicasAfterAppend
            or ErrorCode.NetworkException
            or ErrorCode.KafkaStorageError
            or ErrorCode.UnknownServerError
            or ErrorCode.NotLeaderOrFollower
            or ErrorCode.UnknownTopicOrPartition => BatchAttemptOutcome.Unknown,

            // The partition has lost this producer's state, or has seen a later epoch.
            ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.InvalidProducerEpoch =>
                BatchAttemptOutcome.OutOfOrder,
            _ => code.IsRetriable() ? BatchAttemptOutcome.Retriable : BatchAttemptOutcome.Rejected,
        };

    /// <summary>
    /// Returns true if a single record may have caused the error, so that the other records should be retried without
    /// it.
    /// </summary>
    internal static bool IsRecordError(ErrorCode code) =>
        code
            is ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.InvalidRecord
                or ErrorCode.InvalidTimestamp;
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Consuming;

/// <summary>Log messages of consumers. Event ids 100-199.</summary>
internal static partial class ConsumerLog
{
    internal static ILogger Of(ClientCore client) =>
        client.Options.LoggerFactory.CreateLogger("RaftLog.Client.Consumer");

    [LoggerMessage(100, LogLevel.Information, "Group {Group}: assigned partitions {Partitions}")]
    internal static partial void Assigned(ILogger logger, string group, string partitions);

    [LoggerMessage(101, LogLevel.Information, "Group {Group}: revoked partitions {Partitions}")]
    internal static partial void Revoked(ILogger logger, string group, string partitions);

    [LoggerMessage(
        102,
        LogLevel.Warning,
        "Group {Group}: lost partitions {Partitions}, because this consumer timed out or was fenced. Uncommitted records will be redelivered to their new owners"
    )]
    internal static partial void Lost(ILogger logger, string group, string partitions);

    [LoggerMessage(
        103,
        LogLevel.Warning,
        "Group {Group}: poll timeout expired: the application has not requested records for {Silence}. The consumer leaves the group until it does. Raise ProcessingTimeMax if processing takes this long"
    )]
    internal static partial void LeavesBecauseSilent(ILogger logger, string group, TimeSpan silence);

    [LoggerMessage(
        104,
        LogLevel.Warning,
        "Group {Group}: the coordinator is unreachable; the consumer keeps fetching and retries. {Reason}"
    )]
    internal static partial void CoordinatorUnreachable(ILogger logger, string group, string reason);

    [LoggerMessage(
        105,
        LogLevel.Information,
        "Group {Group}: offset commit for {Partitions} was dropped, because this consumer no longer owns them. Some records may be redelivered ({Reason})"
    )]
    internal static partial void CommitTooLate(ILogger logger, string group, string partitions, ErrorCode reason);

    [LoggerMessage(106, LogLevel.Warning, "Group {Group}: offset commit failed. {Reason}")]
    internal static partial void CommitFailed(ILogger logger, string group, string reason);

    [LoggerMessage(
        107,
        LogLevel.Warning,
        "Group {Group}: offset {Offset} of {Partition} is out of range; resetting to {Start}"
    )]
    internal static partial void OffsetGone(
        ILogger logger,
        string group,
        TopicPartition partition,
        long offset,
        long start
    );

    [LoggerMessage(
        108,
        LogLevel.Warning,
        "Group {Group}: some partitions are unavailable; the consumer retries them and keeps fetching the others. {Reason}"
    )]
    internal static partial void PartitionsUnavailable(ILogger logger, string group, string reason);

    [LoggerMessage(
        109,
        LogLevel.Warning,
        "Group {Group}: final offset commit for {Partitions} timed out after {Limit}. Some records may be redelivered"
    )]
    internal static partial void LastCommitFailed(ILogger logger, string group, string partitions, TimeSpan limit);

    [LoggerMessage(
        110,
        LogLevel.Warning,
        "Group {Group}: topic {Topic} does not exist. It will be consumed once it is created"
    )]
    internal static partial void NoTopic(ILogger logger, string group, string topic);

    [LoggerMessage(
        111,
        LogLevel.Warning,
        "Group {Group}: waiting for an open transaction with pending offsets for this consumer's partitions. If its producer has stopped, the wait ends at the transaction timeout"
    )]
    internal static partial void WaitsForTransaction(ILogger logger, string group);

    [LoggerMessage(
        112,
        LogLevel.Information,
        "Group {Group}: {Partition} is read again from offset {Offset}, because no transaction has committed the offsets of these records"
    )]
    internal static partial void ComesAgain(ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(
        113,
        LogLevel.Warning,
        "Group {Group}: session timed out, because no heartbeat succeeded for {SessionTimeout}. The consumer stops reading its partitions and rejoins"
    )]
    internal static partial void SessionExpired(ILogger logger, string group, TimeSpan sessionTimeout);

    [LoggerMessage(
        114,
        LogLevel.Warning,
        "Group {Group}: {Partition} is stalled, because offset {Offset} is not acknowledged after {Records} records. With AckMode.Explicit, call Acknowledge for each record. To commit when the handler ends, use AckMode.OnNext"
    )]
    internal static partial void StalledByUnacknowledged(
        ILogger logger,
        string group,
        TopicPartition partition,
        long offset,
        int records
    );

    [LoggerMessage(
        115,
        LogLevel.Warning,
        "Group {Group}: RunAsync ended with no record acknowledged, so its records are delivered again. With AckMode.Explicit, call Acknowledge for each record. To commit when the handler ends, use AckMode.OnNext"
    )]
    internal static partial void NothingAcknowledged(ILogger logger, string group);

    [LoggerMessage(
        116,
        LogLevel.Warning,
        "Group {Group}: rejoining after the session timeout failed. The consumer has no partitions and keeps retrying. {Reason}"
    )]
    internal static partial void RejoinFailed(ILogger logger, string group, string reason);

    [LoggerMessage(
        130,
        LogLevel.Warning,
        "Group {Group}: skipped the undeserializable record at offset {Offset} of {Partition}. {Reason}"
    )]
    internal static partial void RecordSkipped(
        ILogger logger,
        string group,
        long offset,
        TopicPartition partition,
        string? reason
    );

    [LoggerMessage(
        131,
        LogLevel.Warning,
        "Group {Group}: commit skipped for {Partitions}: not owned by this consumer, or the offset is ahead of its position"
    )]
    internal static partial void CommitSkipped(ILogger logger, string group, string partitions);

    [LoggerMessage(
        132,
        LogLevel.Warning,
        "Group {Group}: reading failed and is retried, because RetryIndefinitely is set. {Reason}"
    )]
    internal static partial void ReadFailed(ILogger logger, string group, string reason);

    [LoggerMessage(133, LogLevel.Information, "Group {Group}: topic pattern {Pattern} now matches {Topics}")]
    internal static partial void PatternMatches(ILogger logger, string group, string pattern, string topics);

    [LoggerMessage(
        134,
        LogLevel.Warning,
        "Group {Group}: topic pattern {Pattern} matches no topic yet. A pattern must match the whole name"
    )]
    internal static partial void PatternMatchesNothing(ILogger logger, string group, string pattern);

    [LoggerMessage(
        135,
        LogLevel.Warning,
        "Group {Group}: deserialization of offset {Offset} of {Partition} failed with a transient error; retrying"
    )]
    internal static partial void DeserializationRetried(
        ILogger logger,
        Exception exception,
        string group,
        long offset,
        TopicPartition partition
    );

    [LoggerMessage(
        136,
        LogLevel.Warning,
        "Group {Group}: drain of {Partition} timed out after {Timeout} with {Records} records queued. Its next owner repeats the records that finished after them. Raise DrainTimeout to wait longer"
    )]
    internal static partial void DrainTimedOut(
        ILogger logger,
        string group,
        TopicPartition partition,
        TimeSpan timeout,
        int records
    );

    [LoggerMessage(
        137,
        LogLevel.Warning,
        "Group {Group}: log truncation detected in {Partition}. Records from offset {Divergence} to {Position} were read, but the leader has lost them; resetting to offset {Divergence}"
    )]
    internal static partial void LogTruncated(
        ILogger logger,
        string group,
        TopicPartition partition,
        long divergence,
        long position
    );

    [LoggerMessage(
        138,
        LogLevel.Error,
        "Group {Group}: partition callback was cancelled, but the read was not. The read ends with this exception; read again or dispose the consumer"
    )]
    internal static partial void CallbackCancelled(ILogger logger, Exception exception, string group);
}

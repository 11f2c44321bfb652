using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Consuming;

/// <summary>Log messages of consumers. Event ids 100-199.</summary>
internal static partial class ConsumerLog
{
    internal static ILogger Of(RaftLogClient client) => client.Options.LoggerFactory.CreateLogger("RaftLog.Client.Consumer");

    [LoggerMessage(100, LogLevel.Information, "Group {Group}: this consumer now reads {Partitions}")]
    internal static partial void Assigned(ILogger logger, string group, string partitions);

    [LoggerMessage(101, LogLevel.Information, "Group {Group}: this consumer gave up {Partitions}")]
    internal static partial void Revoked(ILogger logger, string group, string partitions);

    [LoggerMessage(102, LogLevel.Warning, "Group {Group}: others have got {Partitions}, because the group did not hear from this consumer in time. Records that it did not commit come again there")]
    internal static partial void Lost(ILogger logger, string group, string partitions);

    [LoggerMessage(103, LogLevel.Warning, "Group {Group}: this consumer leaves until the program asks for records again, which it has not done for {Silence}. Raise ProcessingTimeMax if it needs longer for one")]
    internal static partial void LeavesBecauseSilent(ILogger logger, string group, TimeSpan silence);

    [LoggerMessage(104, LogLevel.Warning, "Group {Group}: the coordinator cannot be reached, and this consumer reads on meanwhile. {Reason}")]
    internal static partial void CoordinatorUnreachable(ILogger logger, string group, string reason);

    [LoggerMessage(105, LogLevel.Information, "Group {Group}: offsets of {Partitions} came too late and are dropped: this consumer has them no more, and some records come again elsewhere ({Reason})")]
    internal static partial void CommitTooLate(ILogger logger, string group, string partitions, ErrorCode reason);

    [LoggerMessage(106, LogLevel.Warning, "Group {Group}: offsets are not committed yet. {Reason}")]
    internal static partial void CommitFailed(ILogger logger, string group, string reason);

    [LoggerMessage(107, LogLevel.Warning, "Group {Group}: {Partition} has no offset {Offset} any more, and is read from {Start} on")]
    internal static partial void OffsetGone(ILogger logger, string group, TopicPartition partition, long offset, long start);

    [LoggerMessage(108, LogLevel.Warning, "Group {Group}: some partitions cannot be read, and the others go on. {Reason}")]
    internal static partial void PartitionsUnavailable(ILogger logger, string group, string reason);

    [LoggerMessage(109, LogLevel.Warning, "Group {Group}: the coordinator did not take the last offsets of {Partitions} within {Limit}. Some records may come again elsewhere")]
    internal static partial void LastCommitFailed(ILogger logger, string group, string partitions, TimeSpan limit);

    [LoggerMessage(110, LogLevel.Warning, "Group {Group}: topic {Topic} does not exist. It is read when it does")]
    internal static partial void NoTopic(ILogger logger, string group, string topic);

    [LoggerMessage(111, LogLevel.Warning, "Group {Group}: this consumer waits for an open transaction that has offsets of its partitions. If the producer is gone, that lasts until the transaction's time is over")]
    internal static partial void WaitsForTransaction(ILogger logger, string group);

    [LoggerMessage(112, LogLevel.Information, "Group {Group}: {Partition} is read again from offset {Offset}, because no transaction has committed the offsets of these records")]
    internal static partial void ComesAgain(ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(113, LogLevel.Warning, "Group {Group}: session timed out, because no heartbeat succeeded for {SessionTimeout}. The consumer stops reading its partitions and rejoins")]
    internal static partial void SessionExpired(ILogger logger, string group, TimeSpan sessionTimeout);

    [LoggerMessage(114, LogLevel.Warning, "Group {Group}: {Partition} is stalled, because offset {Offset} is not acknowledged after {Records} records. With AckMode.Explicit, call Acknowledge for each record. To commit when the handler ends, use AckMode.OnNext")]
    internal static partial void StalledByUnacknowledged(ILogger logger, string group, TopicPartition partition, long offset, int records);

    [LoggerMessage(115, LogLevel.Warning, "Group {Group}: RunAsync ended with no record acknowledged, so its records are delivered again. With AckMode.Explicit, call Acknowledge for each record. To commit when the handler ends, use AckMode.OnNext")]
    internal static partial void NothingAcknowledged(ILogger logger, string group);

    [LoggerMessage(116, LogLevel.Warning, "Group {Group}: rejoining after the session timeout failed. The consumer has no partitions and keeps retrying. {Reason}")]
    internal static partial void RejoinFailed(ILogger logger, string group, string reason);

    [LoggerMessage(130, LogLevel.Warning, "Group {Group}: skipped the undeserializable record at offset {Offset} of {Partition}. {Reason}")]
    internal static partial void RecordSkipped(ILogger logger, string group, long offset, TopicPartition partition, string? reason);

    [LoggerMessage(131, LogLevel.Warning, "Group {Group}: commit skipped for {Partitions}: not owned by this consumer, or the offset is ahead of its position")]
    internal static partial void CommitSkipped(ILogger logger, string group, string partitions);

    [LoggerMessage(132, LogLevel.Warning, "Group {Group}: reading failed and is retried, because RetryIndefinitely is set. {Reason}")]
    internal static partial void ReadFailed(ILogger logger, string group, string reason);

    [LoggerMessage(133, LogLevel.Information, "Group {Group}: topic pattern {Pattern} now matches {Topics}")]
    internal static partial void PatternMatches(ILogger logger, string group, string pattern, string topics);

    [LoggerMessage(134, LogLevel.Warning, "Group {Group}: topic pattern {Pattern} matches no topic yet. A pattern must match the whole name")]
    internal static partial void PatternMatchesNothing(ILogger logger, string group, string pattern);
}

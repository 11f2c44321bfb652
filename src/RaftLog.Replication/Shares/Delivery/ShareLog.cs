using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Replication.Shares.Delivery;

internal static partial class ShareLog
{
    [LoggerMessage(
        6400,
        LogLevel.Warning,
        "Unfinished records deleted: retention or DeleteRecords removed {Count} offsets of {Partition} before share group {Group} finished them. Unless this was an intended trim, set the topic's share.retention.policy, raise its retention, or add workers"
    )]
    internal static partial void RecordsTrimmed(ILogger logger, long count, TopicPartition partition, string group);

    [LoggerMessage(
        6401,
        LogLevel.Warning,
        "Dead-letter write failed for share group {Group} in {Partition}: {Reason}. The records are kept, and the write is retried"
    )]
    internal static partial void DeadLettersFailed(
        ILogger logger,
        string group,
        TopicPartition partition,
        string reason
    );

    [LoggerMessage(6402, LogLevel.Information, "Dead-letter writes resumed for share group {Group} in {Partition}")]
    internal static partial void DeadLettersResumed(ILogger logger, string group, TopicPartition partition);

    [LoggerMessage(6403, LogLevel.Warning, "Read for a share group failed in {Partition}. The client will retry")]
    internal static partial void ReadFailed(ILogger logger, TopicPartition partition, Exception exception);

    [LoggerMessage(
        6404,
        LogLevel.Warning,
        "Retry backoff exceeds retention: share group {Group} delays a failing record by {BackoffMs} ms in total, but {Partition} keeps records for {RetentionMs} ms. Such records may expire before their last attempt. Lower raftlog.share.retry.backoff.ms, or raise retention.ms"
    )]
    internal static partial void BackoffExceedsRetention(
        ILogger logger,
        string group,
        long backoffMs,
        TopicPartition partition,
        long retentionMs
    );

    [LoggerMessage(
        6405,
        LogLevel.Warning,
        "Retention postponed in {Count} partitions with a share.retention.policy: a group coordinator is unavailable, so their share groups are unknown. The next retention check retries"
    )]
    internal static partial void RetentionPostponed(ILogger logger, int count);
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Sharing;

internal static partial class ShareLog
{
    [LoggerMessage(6450, LogLevel.Warning, "Request failed for share group {Group}: {Problem} The consumer retries")]
    internal static partial void RequestFailed(ILogger logger, string group, string problem);

    [LoggerMessage(
        6451,
        LogLevel.Warning,
        "Locks lost: share group {Group} may deliver {Count} records again. {Reason}"
    )]
    internal static partial void LocksLost(ILogger logger, string group, int count, string reason);

    [LoggerMessage(
        6452,
        LogLevel.Warning,
        "Delivery {DeliveryCount} of offset {Offset} of {Partition} failed in share group {Group}"
    )]
    internal static partial void DeliveryFailed(
        ILogger logger,
        Exception exception,
        int deliveryCount,
        long offset,
        TopicPartition partition,
        string group
    );

    [LoggerMessage(
        6453,
        LogLevel.Warning,
        "Processing of offset {Offset} of {Partition} failed with a transient error; retrying while the lock is held"
    )]
    internal static partial void ProcessingRetried(
        ILogger logger,
        Exception exception,
        long offset,
        TopicPartition partition
    );
}

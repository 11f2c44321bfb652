using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Log messages of handlers. Event ids 200-299.</summary>
internal static partial class HandlerLog
{
    [LoggerMessage(
        200,
        LogLevel.Warning,
        "{Handler}: {Partition} at offset {Offset} failed on attempt {Attempt}; retrying"
    )]
    internal static partial void TriesAgain(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        int attempt
    );

    [LoggerMessage(
        201,
        LogLevel.Error,
        "{Handler}: {Partition} at offset {Offset} failed on attempt {Attempt} and was written to dead-letter topic {DeadLetterTopic}"
    )]
    internal static partial void IsDeadLetter(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        int attempt,
        string deadLetterTopic
    );

    [LoggerMessage(
        202,
        LogLevel.Error,
        "{Handler}: {Partition} at offset {Offset} cannot be written to retry or dead-letter topic {DeadLetterTopic}; retrying until it succeeds. Later records are blocked"
    )]
    internal static partial void CannotBury(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        string deadLetterTopic
    );

    [LoggerMessage(203, LogLevel.Error, "{Handler}: consuming failed; retrying")]
    internal static partial void CannotRead(ILogger logger, Exception reason, string handler);

    [LoggerMessage(
        204,
        LogLevel.Warning,
        "{Handler}: shutdown timeout expired while records were being processed. They will be redelivered"
    )]
    internal static partial void OutOfTime(ILogger logger, string handler);

    [LoggerMessage(
        205,
        LogLevel.Warning,
        "{Handler}: topic {Topic} does not exist. It will be consumed once it is created"
    )]
    internal static partial void NoTopic(ILogger logger, string handler, string topic);

    [LoggerMessage(
        206,
        LogLevel.Warning,
        "{Handler}: dead-letter topic {Topic} does not exist. Unless a broker creates it, a failing record will block later records of its key. Create it with retention.ms=-1"
    )]
    internal static partial void NoDeadLetterTopic(ILogger logger, string handler, string topic);

    [LoggerMessage(
        207,
        LogLevel.Warning,
        "{Handler}: transaction failed; retrying the uncommitted output in a new transaction"
    )]
    internal static partial void CommitsAgain(ILogger logger, Exception reason, string handler);

    [LoggerMessage(
        208,
        LogLevel.Error,
        "{Handler}: {Partition} at offset {Offset} failed and will be written to dead-letter topic {DeadLetterTopic} in the transaction that commits its offset"
    )]
    internal static partial void BecomesDeadLetter(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        string deadLetterTopic
    );

    [LoggerMessage(
        209,
        LogLevel.Warning,
        "{Handler}: skipped {Partition} at offset {Offset} after attempt {Attempt}, as a retry rule specifies"
    )]
    internal static partial void Skipped(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        int attempt
    );

    [LoggerMessage(
        210,
        LogLevel.Error,
        "{Handler}: the predicate of RetryRules[{Index}] threw an exception. The rule is treated as not matching"
    )]
    internal static partial void PredicateFailed(ILogger logger, Exception reason, string handler, int index);

    [LoggerMessage(
        211,
        LogLevel.Warning,
        "{Handler}: batch of {Count} records failed, starting with {Partition} at offset {Offset}. Splitting it"
    )]
    internal static partial void SplitsBatch(
        ILogger logger,
        Exception reason,
        string handler,
        int count,
        TopicPartition partition,
        long offset
    );

    [LoggerMessage(
        212,
        LogLevel.Warning,
        "{Handler}: {Partition} at offset {Offset} failed on attempt {Attempt}; moving it to retry topic {RetryTopic}"
    )]
    internal static partial void MovesToRetryTopic(
        ILogger logger,
        Exception reason,
        string handler,
        TopicPartition partition,
        long offset,
        int attempt,
        string retryTopic
    );

    [LoggerMessage(
        213,
        LogLevel.Warning,
        "{Handler}: shutdown timeout expired during a partition callback. The handler stops without waiting for it"
    )]
    internal static partial void CallbackTimedOut(ILogger logger, string handler);

    [LoggerMessage(214, LogLevel.Error, "{Handler}: partition callback failed during shutdown. It is not retried")]
    internal static partial void CallbackFailedAtShutdown(ILogger logger, Exception reason, string handler);

    [LoggerMessage(215, LogLevel.Warning, "{Handler}: {Problem}")]
    internal static partial void SetupProblem(ILogger logger, string handler, string problem);

    [LoggerMessage(216, LogLevel.Debug, "{Handler}: setup check failed. {Reason}")]
    internal static partial void SetupNotChecked(ILogger logger, string handler, string reason);

    [LoggerMessage(
        EventId = 217,
        Message = "{Handler}: {Partition} goes back from offset {Position} to {Offset}, because the inbox's database may lack the effects in between"
    )]
    internal static partial void GoesBack(
        ILogger logger,
        LogLevel level,
        string handler,
        TopicPartition partition,
        long position,
        long offset
    );

    [LoggerMessage(
        218,
        LogLevel.Warning,
        "{Handler}: the inbox's database has no progress for {Partition}, as after it was emptied. The handler continues at offset {Position}. To handle earlier records again, seek the group"
    )]
    internal static partial void ProgressMissing(
        ILogger logger,
        string handler,
        TopicPartition partition,
        long position
    );

    [LoggerMessage(
        219,
        LogLevel.Warning,
        "{Handler} cannot store its progress in the inbox's default database, so it would not repeat the effects that a database failover loses: {Reason}"
    )]
    internal static partial void ProgressNotStored(ILogger logger, string handler, string reason);
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Log messages of handlers. Event ids 200-299.</summary>
internal static partial class HandlerLog
{
    [LoggerMessage(200, LogLevel.Warning, "{Handler}: {Partition} at offset {Offset} failed in attempt {Attempt} and is tried again")]
    internal static partial void TriesAgain(ILogger logger, Exception reason, string handler, TopicPartition partition, long offset, int attempt);

    [LoggerMessage(201, LogLevel.Error, "{Handler}: {Partition} at offset {Offset} failed in attempt {Attempt} and is in {DeadLetterTopic} now")]
    internal static partial void IsDeadLetter(ILogger logger, Exception reason, string handler, TopicPartition partition, long offset, int attempt, string deadLetterTopic);

    [LoggerMessage(202, LogLevel.Error, "{Handler}: {Partition} at offset {Offset} cannot be written to {DeadLetterTopic}, which is tried until it succeeds. What comes behind it waits")]
    internal static partial void CannotBury(ILogger logger, Exception reason, string handler, TopicPartition partition, long offset, string deadLetterTopic);

    [LoggerMessage(203, LogLevel.Error, "{Handler}: no records come, and this is tried again")]
    internal static partial void CannotRead(ILogger logger, Exception reason, string handler);

    [LoggerMessage(204, LogLevel.Warning, "{Handler}: the application has no more time for records that are being worked on. They come again")]
    internal static partial void OutOfTime(ILogger logger, string handler);

    [LoggerMessage(205, LogLevel.Warning, "{Handler}: topic {Topic} does not exist. It is read when it does")]
    internal static partial void NoTopic(ILogger logger, string handler, string topic);

    [LoggerMessage(206, LogLevel.Warning, "{Handler}: dead-letter topic {Topic} does not exist. Unless a broker creates it, a record that fails will keep others waiting")]
    internal static partial void NoDeadLetterTopic(ILogger logger, string handler, string topic);

    [LoggerMessage(207, LogLevel.Warning, "{Handler}: a transaction has failed. What is not committed goes into another")]
    internal static partial void CommitsAgain(ILogger logger, Exception reason, string handler);

    [LoggerMessage(208, LogLevel.Error, "{Handler}: {Partition} at offset {Offset} has failed, and goes to {DeadLetterTopic} in the transaction that has its offset")]
    internal static partial void BecomesDeadLetter(ILogger logger, Exception reason, string handler, TopicPartition partition, long offset, string deadLetterTopic);

    [LoggerMessage(209, LogLevel.Warning, "{Handler}: skipped {Partition} at offset {Offset} after attempt {Attempt}, as a retry rule specifies")]
    internal static partial void Skipped(ILogger logger, Exception reason, string handler, TopicPartition partition, long offset, int attempt);

    [LoggerMessage(210, LogLevel.Error, "{Handler}: the predicate of RetryRules[{Index}] threw an exception. The rule is treated as not matching")]
    internal static partial void PredicateFailed(ILogger logger, Exception reason, string handler, int index);

    [LoggerMessage(211, LogLevel.Warning, "{Handler}: batch of {Count} records failed, starting with {Partition} at offset {Offset}. Splitting it")]
    internal static partial void SplitsBatch(ILogger logger, Exception reason, string handler, int count, TopicPartition partition, long offset);
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Log messages of the outbox and the inbox. Event ids 400-419.</summary>
internal static partial class DatabaseLog
{
    [LoggerMessage(
        400,
        LogLevel.Information,
        "Outbox relay of {Context} is active in this process, as {TransactionalId}"
    )]
    internal static partial void RelayActive(ILogger logger, string context, string transactionalId);

    [LoggerMessage(401, LogLevel.Warning, "Outbox relay of {Context} failed. No record is lost; retrying in {Pause}")]
    internal static partial void RelayFailed(ILogger logger, Exception reason, string context, TimeSpan pause);

    [LoggerMessage(402, LogLevel.Warning, "Outbox relay of {Context} was replaced by another instance")]
    internal static partial void RelayReplaced(ILogger logger, string context);

    [LoggerMessage(
        403,
        LogLevel.Error,
        "Outbox record {Id} of {Context} was rejected for topic {Topic}. It is retried, and the later records of its key wait: {Reason}"
    )]
    internal static partial void RecordRejected(ILogger logger, Guid id, string context, string topic, string reason);

    [LoggerMessage(
        404,
        LogLevel.Warning,
        "A {Context} has ended with {Count} unsaved records, the first for topic {Topic}. They are not published. Call SaveChanges after AddRecordAsync, or DiscardRecords if that is intended"
    )]
    internal static partial void RecordsNotSaved(ILogger logger, string context, int count, string topic);

    [LoggerMessage(
        405,
        LogLevel.Warning,
        "Outbox relay of {Context} waits for every open transaction that has a record. Set READ_COMMITTED_SNAPSHOT ON for the database"
    )]
    internal static partial void ReadsLock(ILogger logger, string context);

    [LoggerMessage(
        406,
        LogLevel.Warning,
        "Outbox relay of {Context} was still publishing when it stopped. The next relay publishes the rest. To finish first, call WaitForOutboxAsync before the host stops"
    )]
    internal static partial void RecordsLeft(ILogger logger, string context);

    [LoggerMessage(410, LogLevel.Warning, "Inbox cleanup of {Context} failed; retrying in {Pause}")]
    internal static partial void CleanupFailed(ILogger logger, Exception reason, string context, TimeSpan pause);

    [LoggerMessage(
        411,
        LogLevel.Warning,
        "Inbox of {Context} saves without calling {Method}, so any events that it collects are lost in handlers. Add its synchronous or asynchronous form, or set InboxOptions.SavesSynchronously"
    )]
    internal static partial void MethodBypassed(ILogger logger, string context, string method);
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Transactions;

/// <summary>The transaction coordinator's log messages. Event ids 4250-4259.</summary>
internal static partial class Log
{
    [LoggerMessage(4250, LogLevel.Information, "The transaction of {TransactionalId} is aborted: its producer did not end it within {TimeoutMs} ms (its transaction.timeout.ms)")]
    internal static partial void TimedOut(ILogger logger, string transactionalId, int timeoutMs);

    [LoggerMessage(4251, LogLevel.Information, "The transaction of {TransactionalId} is aborted: another producer has started with that transactional id")]
    internal static partial void Fenced(ILogger logger, string transactionalId);

    [LoggerMessage(4252, LogLevel.Warning, "The transaction of {TransactionalId} is decided, but its end cannot be written to all of {Partitions}: {Error}. Its producer and read_committed consumers wait while this broker keeps trying. Check that these partitions have a leader")]
    internal static partial void MarkersOverdue(ILogger logger, string transactionalId, string partitions, string error);
}

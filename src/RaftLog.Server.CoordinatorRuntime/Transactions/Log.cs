using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>The transaction coordinator's log messages. Event ids 4250-4259.</summary>
internal static partial class Log
{
    [LoggerMessage(
        4250,
        LogLevel.Information,
        "Aborting the transaction of {TransactionalId}: it timed out after {TimeoutMs} ms (the producer's transaction.timeout.ms)"
    )]
    internal static partial void TimedOut(ILogger logger, string transactionalId, int timeoutMs);

    [LoggerMessage(
        4251,
        LogLevel.Information,
        "Aborting the transaction of {TransactionalId}: its producer was fenced by a new producer with the same transactional id"
    )]
    internal static partial void Fenced(ILogger logger, string transactionalId);

    [LoggerMessage(
        4252,
        LogLevel.Warning,
        "Cannot write the transaction markers of {TransactionalId} to one or more of {Partitions}: {Error}. Retrying; the producer and read_committed consumers wait meanwhile. Check that these partitions have a leader"
    )]
    internal static partial void MarkersOverdue(
        ILogger logger,
        string transactionalId,
        string partitions,
        string error
    );

    [LoggerMessage(
        4253,
        LogLevel.Warning,
        "Aborting the transaction of {TransactionalId}: an unclean election or a restore may have lost its records"
    )]
    internal static partial void Branched(ILogger logger, string transactionalId);

    [LoggerMessage(
        4254,
        LogLevel.Warning,
        "Aborted an orphaned transaction in {Partition}: no coordinator knows producer {ProducerId} after a recovery. Its records, starting at offset {Offset}, are hidden from read_committed consumers"
    )]
    internal static partial void OrphanAborted(
        ILogger logger,
        TopicPartition partition,
        long producerId,
        Offset offset
    );
}

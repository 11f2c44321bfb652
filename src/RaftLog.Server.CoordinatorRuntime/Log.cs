using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>Log messages shared by group and transaction coordinators. Event ids 4200-4205 and 4211.</summary>
internal static partial class Log
{
    [LoggerMessage(
        EventId = 4200,
        Message = "This broker coordinates the {Subject} of {Partition}: {Contents}, read from {Records} records in {Milliseconds} ms"
    )]
    internal static partial void Loaded(
        ILogger logger,
        LogLevel level,
        string subject,
        TopicPartition partition,
        string contents,
        long records,
        long milliseconds
    );

    [LoggerMessage(
        EventId = 4201,
        Message = "This broker no longer coordinates the {Subject} of {Partition} ({Contents}): {Reason}"
    )]
    internal static partial void LetGo(
        ILogger logger,
        LogLevel level,
        string subject,
        TopicPartition partition,
        string contents,
        string reason
    );

    [LoggerMessage(
        4202,
        LogLevel.Warning,
        "Skipped unreadable records in {Partition}: {Records} records about {Subject}. They are kept but ignored; they may be corrupt, or written by a newer release"
    )]
    internal static partial void RecordsSkipped(ILogger logger, TopicPartition partition, long records, string subject);

    [LoggerMessage(
        4203,
        LogLevel.Error,
        "Unexpected error in the coordinator for the {Subject} of {Partition}; reloading its state. This is a bug in RaftLog: please report it"
    )]
    internal static partial void ShardBroke(
        ILogger logger,
        string subject,
        TopicPartition partition,
        Exception exception
    );

    [LoggerMessage(
        4205,
        LogLevel.Warning,
        "Clients cannot use {Subject} yet, because the topic {Topic} cannot be created: {Reason}. Creation is retried on each client request"
    )]
    internal static partial void TopicNotCreated(ILogger logger, string subject, string topic, string reason);
}

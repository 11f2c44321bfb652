using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Mirroring;

internal static partial class MirrorLog
{
    internal const string Category = "RaftLog.Mirror";

    [LoggerMessage(7000, LogLevel.Information, "Mirror of {Source} started: topics {Topics}, groups {Groups}")]
    internal static partial void Started(ILogger logger, string source, string topics, string groups);

    [LoggerMessage(7001, LogLevel.Information, "Mirror of {Source} stopped. Its topics stay read-only")]
    internal static partial void Stopped(ILogger logger, string source);

    [LoggerMessage(
        7002,
        LogLevel.Information,
        "Mirror of {Source} promoted: {Count} topics are now writable (forced: {IsForced})"
    )]
    internal static partial void Promoted(ILogger logger, string source, int count, bool isForced);

    [LoggerMessage(7003, LogLevel.Warning, "Mirror of {Source} has a problem with {Resources}: {Message} {Advice}")]
    internal static partial void ProblemFound(
        ILogger logger,
        string source,
        string resources,
        string message,
        string advice
    );

    [LoggerMessage(
        7004,
        LogLevel.Warning,
        "Mirror of {Source} skipped offsets {From} to {Last} of {Partition}, which the source deleted before they were copied. Raise the source's retention or the mirror's rate"
    )]
    internal static partial void Overtaken(
        ILogger logger,
        string source,
        Offset from,
        Offset last,
        TopicPartition partition
    );

    [LoggerMessage(7005, LogLevel.Error, "Mirroring failed unexpectedly, and is retried")]
    internal static partial void Crashed(ILogger logger, Exception exception);
}

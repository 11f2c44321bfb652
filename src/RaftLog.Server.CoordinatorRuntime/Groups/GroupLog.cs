using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>The group coordinator's log messages. Event ids 4206-4210 and 4230-4232.</summary>
/// <remarks>
/// Generations are <c>long</c> because log rate limiting treats an <c>int</c> as an identifier, so each generation
/// would count as a distinct message.
/// </remarks>
internal static partial class GroupLog
{
    internal const int MemberJoinedId = 4206;

    internal const int MemberLeftId = 4207;

    [LoggerMessage(
        MemberJoinedId,
        LogLevel.Information,
        "Group {Group}: client {ClientId} at {Address} joined, members: {Members}"
    )]
    internal static partial void MemberJoined(
        ILogger logger,
        string group,
        string clientId,
        string address,
        int members
    );

    [LoggerMessage(
        MemberLeftId,
        LogLevel.Information,
        "Group {Group}: client {ClientId} at {Address} left ({Reason}), members: {Members}"
    )]
    internal static partial void MemberLeft(
        ILogger logger,
        string group,
        string clientId,
        string address,
        string reason,
        int members
    );

    [LoggerMessage(4208, LogLevel.Information, "Group {Group}: rebalance started because {Reason}")]
    internal static partial void RebalanceStarted(ILogger logger, string group, string reason);

    [LoggerMessage(
        4209,
        LogLevel.Information,
        "Group {Group}: rebalance complete, generation: {Generation}, members: {Members}"
    )]
    internal static partial void RebalanceCompleted(ILogger logger, string group, long generation, int members);

    [LoggerMessage(
        4210,
        LogLevel.Information,
        "Group {Group}: empty in generation {Generation}; committed offsets are retained for offsets.retention.minutes"
    )]
    internal static partial void GroupEmptied(ILogger logger, string group, long generation);

    [LoggerMessage(
        4230,
        LogLevel.Warning,
        "Group {Group}: stored regular expression rejected ({Problem}). Its members keep their topics and get no new ones"
    )]
    internal static partial void StoredPatternRejected(ILogger logger, string group, string problem);

    [LoggerMessage(
        4231,
        LogLevel.Warning,
        "Group {Group}: offset of {Partition} moved from {From} to {To} after a restore or an unclean election. Its consumers continue there"
    )]
    internal static partial void OffsetMoved(
        ILogger logger,
        string group,
        TopicPartition partition,
        long from,
        long to
    );

    [LoggerMessage(
        4232,
        LogLevel.Warning,
        "Group {Group}: offset commit for {Partition} rejected, because client {ClientId} may have its position from before a restore or an unclean election. If this repeats, restart that client. If it does not fetch its offsets, check its position, and set the offset with 'raftlog group seek'"
    )]
    internal static partial void CommitFenced(ILogger logger, string group, TopicPartition partition, string clientId);

    [LoggerMessage(
        4233,
        LogLevel.Information,
        "Share group {Group} deleted with {Unfinished} unfinished records, because it has had no members for raftlog.share.expiry.ms"
    )]
    internal static partial void ShareGroupExpired(ILogger logger, string group, long unfinished);
}

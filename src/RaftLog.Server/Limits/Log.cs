using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Limits;

internal static partial class Log
{
    [LoggerMessage(4400, LogLevel.Information, "Open file limit {Limit}: up to {Segments} open segments, and {Clients} client, {Admin} admin and {Peers} peer connections")]
    internal static partial void FileBudget(ILogger logger, int limit, int segments, int clients, int admin, int peers);

    [LoggerMessage(4401, LogLevel.Warning, "Connection limit reached for {Pool}: {Count} are open, and each new connection closes a recent one. Find the client that leaks connections, or raise {Source}")]
    internal static partial void ConnectionLimitReached(ILogger logger, string pool, int count, string source);
}

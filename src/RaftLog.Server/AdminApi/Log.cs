using Microsoft.Extensions.Logging;

namespace RaftLog.Server.AdminApi;

/// <summary>The admin API's log messages. Event ids start at 5300.</summary>
internal static partial class Log
{
    [LoggerMessage(5300, LogLevel.Error, "Admin API request {Method} {Path} failed. This is a bug in RaftLog: please report it")]
    internal static partial void RequestFailed(ILogger logger, string method, string path, Exception exception);
}

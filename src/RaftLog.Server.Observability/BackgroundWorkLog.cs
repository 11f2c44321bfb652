using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Observability;

/// <summary>The log event for failed work that has no caller to report to.</summary>
internal static partial class BackgroundWorkLog
{
    [LoggerMessage(
        4006,
        LogLevel.Error,
        "Background work ({Work}) failed unexpectedly; the broker keeps running. This is a bug in RaftLog: please report it"
    )]
    internal static partial void EscapedException(ILogger logger, string work, Exception exception);
}

using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.History;

/// <summary>Log events for conflicting histories.</summary>
internal static partial class HistoryLog
{
    [LoggerMessage(4085, LogLevel.Error, "Ignoring the controller on broker {Peer}: {Reason}")]
    internal static partial void ControllerIgnored(ILogger logger, int peer, string reason);
}

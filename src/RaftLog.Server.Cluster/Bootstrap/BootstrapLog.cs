using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.Bootstrap;

internal static partial class BootstrapLog
{
    [LoggerMessage(4010, LogLevel.Information, "Waiting for cluster bootstrap: {Missing}{Failures}")]
    internal static partial void WaitingForSeeds(ILogger logger, string missing, string failures);

    [LoggerMessage(
        4011,
        LogLevel.Information,
        "Persisted the bootstrap state of cluster {ClusterId} with brokers {Nodes}; complete: {IsComplete}"
    )]
    internal static partial void FormationKept(ILogger logger, string clusterId, string nodes, bool isComplete);
}

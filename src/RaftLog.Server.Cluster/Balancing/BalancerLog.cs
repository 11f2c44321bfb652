using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.Balancing;

internal static partial class BalancerLog
{
    [LoggerMessage(6100, LogLevel.Information, "Balancer is {State}: {Detail}")]
    internal static partial void StateChanged(ILogger logger, string state, string detail);

    [LoggerMessage(6101, LogLevel.Warning, "Balancer is blocked: {Detail}")]
    internal static partial void Blocked(ILogger logger, string detail);

    [LoggerMessage(
        6102,
        LogLevel.Information,
        "Balancer reassigns {Topic}-{Partition} from brokers {From} to brokers {To}"
    )]
    internal static partial void Reassigns(ILogger logger, string topic, int partition, string from, string to);

    [LoggerMessage(
        6103,
        LogLevel.Warning,
        "Metadata voter replaced: broker {Lost} stayed down, and broker {Successor} takes its place. Update cluster.seeds"
    )]
    internal static partial void VoterReplaced(ILogger logger, int lost, int successor);

    [LoggerMessage(6104, LogLevel.Error, "Balancer round failed, and is retried")]
    internal static partial void RoundFailed(ILogger logger, Exception exception);

    [LoggerMessage(
        6105,
        LogLevel.Information,
        "Balancer reassigns the witness of {Topic}-{Partition} to broker {Broker}"
    )]
    internal static partial void ReassignsWitness(ILogger logger, string topic, int partition, int broker);

    [LoggerMessage(
        6106,
        LogLevel.Information,
        "Metadata voter replaced: broker {Leaving} shared a rack with another voter, and broker {Successor} takes its place"
    )]
    internal static partial void VoterSpread(ILogger logger, int leaving, int successor);
}

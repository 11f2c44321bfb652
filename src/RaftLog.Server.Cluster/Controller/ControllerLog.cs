using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>Log events for the controller and broker registration.</summary>
internal static partial class ControllerLog
{
    internal const int FenceChangedId = 4014;

    [LoggerMessage(4001, LogLevel.Information, "Formed cluster {ClusterId}; its metadata voters are brokers {Nodes}")]
    internal static partial void Formed(ILogger logger, string clusterId, string nodes);

    [LoggerMessage(4012, LogLevel.Debug, "Controller {NodeId} did not respond to {Kind}: {Reason}")]
    internal static partial void ControllerNotReached(ILogger logger, int nodeId, PeerCallKind kind, string reason);

    [LoggerMessage(4013, LogLevel.Information, "Broker {NodeId} registered with directory id {NodeUuid}")]
    internal static partial void BrokerRegistered(ILogger logger, int nodeId, string nodeUuid);

    [LoggerMessage(FenceChangedId, LogLevel.Information, "Broker {NodeId} is {What}")]
    internal static partial void FenceChanged(ILogger logger, int nodeId, string what);

    [LoggerMessage(4015, LogLevel.Information, "Changing the metadata quorum: {What}")]
    internal static partial void MembersChange(ILogger logger, string what);

    [LoggerMessage(
        4016,
        LogLevel.Warning,
        "Broker registration rejected by the controller; retrying: {Error} {Message}"
    )]
    internal static partial void RegistrationRefused(ILogger logger, ErrorCode error, string message);

    [LoggerMessage(
        4017,
        LogLevel.Warning,
        "No controller is reachable ({Error}); retrying. Start a majority of the metadata voters. If voters are lost permanently, use 'raftlog broker metadata recover': see docs/operating/lost-majority.md"
    )]
    internal static partial void NoController(ILogger logger, ErrorCode error);

    [LoggerMessage(4038, LogLevel.Information, "Restart lease granted to broker {NodeId}")]
    internal static partial void RestartLeaseGranted(ILogger logger, int nodeId);

    [LoggerMessage(
        4039,
        LogLevel.Information,
        "Restart lease expired: broker {NodeId} did not register again within {Seconds} s"
    )]
    internal static partial void RestartLeaseExpired(ILogger logger, int nodeId, int seconds);

    [LoggerMessage(
        4018,
        LogLevel.Warning,
        "The controller rejected the leader and ISR report for partition {Group} (topic id and index): {Reason}. Clients may see stale replica metadata until the next report"
    )]
    internal static partial void ReportRefused(ILogger logger, RaftGroupId group, string reason);

    [LoggerMessage(
        4027,
        LogLevel.Information,
        "Upgraded to format level {Level}, which every broker supports. Releases that do not support it are now rejected"
    )]
    internal static partial void FormatLevelRaised(ILogger logger, int level);

    [LoggerMessage(
        4042,
        LogLevel.Warning,
        "Offline upgrade to format level {Level} is waiting for {Brokers}, and no client is served meanwhile. Start every broker with this release, and without cluster.holdFormatLevel. If a broker cannot start, list its id in cluster.upgradeWithout on another broker"
    )]
    internal static partial void UpgradeAwaitsBrokers(ILogger logger, int level, string brokers);

    [LoggerMessage(
        4043,
        LogLevel.Warning,
        "Offline upgrade is waiting for a controller ({Error}), and no client is served meanwhile. Start every broker with this release, and without cluster.holdFormatLevel: see docs/operating/upgrading.md"
    )]
    internal static partial void UpgradeAwaitsController(ILogger logger, ErrorCode error);

    [LoggerMessage(
        4044,
        LogLevel.Information,
        "Offline upgrade raised the format level from {Before} to {Level}{Without}. Releases that do not support it are now rejected"
    )]
    internal static partial void UpgradedOffline(ILogger logger, int before, int level, string without);

    [LoggerMessage(
        4028,
        LogLevel.Error,
        "The controller rejected a request after an unexpected exception. This is a bug in RaftLog: please report it"
    )]
    internal static partial void Undecidable(ILogger logger, Exception exception);

    [LoggerMessage(
        4032,
        LogLevel.Warning,
        "Clock skew: the clocks of brokers {Ahead} and {Behind} differ by {Seconds} s. Record timestamps and retention depend on them: synchronize the clocks with NTP"
    )]
    internal static partial void ClocksDiffer(ILogger logger, int ahead, int behind, long seconds);

    [LoggerMessage(
        4036,
        LogLevel.Information,
        "Promoting brokers {Seeds} to metadata voters: they are in cluster.seeds and caught up. The replication factor of internal topics is raised where possible"
    )]
    internal static partial void SeedsSeated(ILogger logger, string seeds);

    [LoggerMessage(
        4086,
        LogLevel.Warning,
        "The controller is unreachable from this broker, although other brokers reach it; transferring this broker's leaderships. Check the network between this broker and the controller"
    )]
    internal static partial void CutOffFromController(ILogger logger);
}

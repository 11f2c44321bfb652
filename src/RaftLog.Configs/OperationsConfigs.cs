using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>The dynamic broker configs that control maintenance mode and the balancer (ADR 0032).</summary>
public static class OperationsConfigs
{
    /// <summary><c>raftlog.maintenance.mode</c></summary>
    public const string MaintenanceMode = "raftlog.maintenance.mode";

    /// <summary><c>raftlog.balancer.exclude</c></summary>
    public const string BalancerExclude = "raftlog.balancer.exclude";

    /// <summary><c>raftlog.balancer.enable</c></summary>
    public const string BalancerEnable = "raftlog.balancer.enable";

    /// <summary><c>raftlog.balancer.broker.down.timeout.ms</c></summary>
    public const string BalancerDownTimeoutMs = "raftlog.balancer.broker.down.timeout.ms";

    /// <summary><c>raftlog.balancer.max.reassignments</c></summary>
    public const string BalancerMaxReassignments = "raftlog.balancer.max.reassignments";

    internal static ConfigDefinition[] Definitions() =>
        [
            Boolean(
                    MaintenanceMode,
                    false,
                    "Whether this broker is in maintenance mode: it keeps replicating, and leads only what no other broker can. Set for one broker at a time."
                )
                .Dynamic(),
            Boolean(
                    BalancerExclude,
                    false,
                    "Whether the balancer avoids this broker when it places replicas. Set per broker."
                )
                .Dynamic(),
            Boolean(
                    BalancerEnable,
                    false,
                    "Whether the controller balances replicas continuously, and recreates the replicas of lost brokers. Set cluster-wide."
                )
                .Dynamic(),
            Long(
                    BalancerDownTimeoutMs,
                    900_000,
                    "How long a broker must be down before the balancer recreates its replicas, in ms. Set cluster-wide.",
                    1000,
                    365L * 86_400_000
                )
                .Dynamic(),
            Int(
                    BalancerMaxReassignments,
                    8,
                    "The maximum number of partitions that the balancer copies at a time. Set cluster-wide.",
                    2,
                    1000
                )
                .Dynamic(),
        ];

    /// <summary>Returns an error message if the config is set for the wrong resource; otherwise null.</summary>
    internal static string? CheckScope(string name, bool isClusterWide) =>
        name switch
        {
            MaintenanceMode or BalancerExclude when isClusterWide =>
                $"{name} applies to one broker. Set it for a broker id, not as the cluster-wide default.",
            BalancerEnable or BalancerDownTimeoutMs or BalancerMaxReassignments when !isClusterWide =>
                $"{name} applies to the whole cluster. Set it as the cluster-wide default, not for one broker.",
            _ => null,
        };
}

using System.Collections.Immutable;
using RaftLog.Configs;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The broker configs for consumer groups (KIP-848), with Kafka's names and defaults.</summary>
public sealed record ConsumerGroupSettings
{
    /// <summary><c>group.consumer.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>group.consumer.heartbeat.interval.ms</c></summary>
    public int HeartbeatIntervalMs { get; init; } = 5000;

    /// <summary><c>group.consumer.max.size</c></summary>
    public int MembersMax { get; init; } = int.MaxValue;

    /// <summary><c>group.consumer.assignors</c>: the assignors members may request. The first is the default.</summary>
    public ImmutableArray<string> Assignors { get; init; } = ["uniform", "range"];

    /// <summary>
    /// <c>group.consumer.migration.policy</c>: whether a classic group is upgraded when a consumer-protocol member
    /// joins.
    /// </summary>
    public bool IsUpgradeEnabled { get; init; } = true;

    /// <summary>
    /// <c>group.consumer.migration.policy</c>: whether a group is downgraded when its last consumer-protocol member
    /// leaves.
    /// </summary>
    public bool IsDowngradeEnabled { get; init; } = true;

    /// <summary>Derives the settings from broker configs, clamping timeouts to their configured bounds.</summary>
    internal static ConsumerGroupSettings From(BrokerSettings broker) =>
        new()
        {
            SessionTimeoutMs = Clamp(
                broker.GroupConsumerSessionTimeoutMs,
                broker.GroupConsumerMinSessionTimeoutMs,
                broker.GroupConsumerMaxSessionTimeoutMs
            ),
            HeartbeatIntervalMs = Clamp(
                broker.GroupConsumerHeartbeatIntervalMs,
                broker.GroupConsumerMinHeartbeatIntervalMs,
                broker.GroupConsumerMaxHeartbeatIntervalMs
            ),
            MembersMax = broker.GroupConsumerMaxSize,
            Assignors =
            [
                .. broker.GroupConsumerAssignors.Split(
                    ',',
                    StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
                ),
            ],
            IsUpgradeEnabled = broker.GroupConsumerMigrationPolicy is "upgrade" or "bidirectional",
            IsDowngradeEnabled = broker.GroupConsumerMigrationPolicy is "downgrade" or "bidirectional",
        };

    private static int Clamp(int value, int lowest, int highest) =>
        Math.Min(Math.Max(value, lowest), Math.Max(lowest, highest));
}

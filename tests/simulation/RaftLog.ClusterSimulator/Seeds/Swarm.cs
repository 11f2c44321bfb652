using RaftLog.ClusterSimulator.Clients;
using RaftLog.Configs;
using RaftLog.Server.Configuration;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// The settings that follow from a seed. Each seed leaves out some faults, procedures and clients, because these would
/// otherwise mask each other.
/// </summary>
internal sealed record Swarm(DeterministicRandom Random)
{
    internal int Brokers { get; } = Pick(Random, 1, 2, 3, 3, 3, 3, 4, 5, 5, 5);

    /// <summary>Five brokers keep their controller when two are lost. Fewer need a metadata recovery.</summary>
    internal bool LosesMajority => Brokers >= 3 && LossDraw < (Brokers == 5 ? 4 : 1);

    internal int Partitions { get; } = Pick(Random, 1, 2, 3);

    internal int CoordinatorPartitions { get; } = Pick(Random, 1, 2, 3);

    internal double NetworkLatencyMsMax { get; } = Pick(Random, 0.2, 1, 10);

    internal double DiskLatencyMsMax { get; } = Pick(Random, 0.5, 3, 20);

    internal int MinInSyncReplicas { get; } = Pick(Random, 1, 2);

    internal bool HasWal { get; } = Random.Chance(0.5);

    internal int PreferredLeaderDelaySeconds { get; } = Pick(Random, 0, 2, 10);

    internal int FaultPauseMsMax { get; } = Pick(Random, 2000, 6000);

    internal IReadOnlyList<Fault> Faults { get; } = Some<Fault>(Random, 0.5);

    internal IReadOnlyList<Procedure> Procedures { get; } = Some<Procedure>(Random, 0.6);

    internal IReadOnlyList<Application> Applications { get; } = Some<Application>(Random, 0.6);

    internal Habits Habits { get; } = Some<Habits>(Random, 0.7).Aggregate(Habits.None, static (all, one) => all | one);

    internal int Replicas => Math.Min(Brokers, 3);

    private int LossDraw { get; } = Random.Next(5);

    public override string ToString() =>
        $"{Brokers} brokers{(LosesMajority ? ", lost majority" : "")}; {string.Join(", ", Faults)}; {string.Join(", ", Procedures)}; {string.Join(", ", Applications)}; {Habits}";

    internal void Configure(BrokerOptions options)
    {
        options.Storage.WalSize = HasWal ? 256 << 10 : 0;
        options.TopicDefaults["min.insync.replicas"] = $"{Math.Min(MinInSyncReplicas, Replicas)}";
        options.Cluster.PreferredLeaderDelay = TimeSpan.FromSeconds(PreferredLeaderDelaySeconds);
        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = $"{CoordinatorPartitions}";
        options.Transactions[BrokerConfigs.TransactionStateLogNumPartitions] = $"{CoordinatorPartitions}";
        options.Groups["group.initial.rebalance.delay.ms"] = "500";
        foreach (var type in (string[])["consumer", "share"])
        {
            options.Groups[$"group.{type}.min.heartbeat.interval.ms"] = "1000";
            options.Groups[$"group.{type}.heartbeat.interval.ms"] = "1000";
            options.Groups[$"group.{type}.min.session.timeout.ms"] = "6000";
            options.Groups[$"group.{type}.session.timeout.ms"] = "6000";
        }
    }

    private static T Pick<T>(DeterministicRandom random, params T[] choices) => choices[random.Next(choices.Length)];

    private static List<T> Some<T>(DeterministicRandom random, double chance)
        where T : struct, Enum => [.. Enum.GetValues<T>().Where(_ => random.Chance(chance))];
}

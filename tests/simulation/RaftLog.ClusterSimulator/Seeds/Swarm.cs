using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Configuration;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// The settings that follow from a seed. Each seed leaves out some faults, procedures and clients, because these would
/// otherwise mask each other.
/// </summary>
/// <param name="Random">The seed's generator.</param>
/// <param name="Focus">
/// The incidents that this seed draws from; empty for an ordinary seed, which may have none.
/// </param>
internal sealed record Swarm(DeterministicRandom Random, Incident[] Focus)
{
    /// <summary>The age of every record when it is written. It is longer than a seed.</summary>
    internal static readonly TimeSpan RecordAge = TimeSpan.FromHours(2);

    /// <summary>Five brokers keep their controller when two are lost. One broker is cheap to simulate.</summary>
    internal int Brokers { get; } =
        Focus is [] ? Pick(Random, 1, 2, 3, 3, 3, 3, 4, 5, 5)
        : Focus.Contains(Incident.LostMajority) ? Pick(Random, 3, 5, 5, 5)
        : Pick(Random, 1, 1, 1, 3);

    internal IReadOnlyList<Incident> Incidents => field ??= DrawIncidents();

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

    internal Habits Habits { get; } = Some<Habits>(Random, 0.6).Aggregate(Habits.None, static (all, one) => all | one);

    internal int Replicas => Math.Min(Brokers, 3);

    /// <summary>True if the plain consumers and the queue write an output for each record.</summary>
    internal bool HasOutputs { get; } = Random.Chance(0.5);

    internal bool HasDeadLetters
    {
        get => field && HasOutputs && Applications.Contains(Application.Queue);
    } = Random.Chance(0.5);

    internal bool HasBucket
    {
        get => field || Incidents.Any(static each => each is Incident.ClusterRestore or Incident.TopicRestore);
    } = Random.Chance(0.2);

    /// <summary>With a bucket, the small segments are also evicted at once.</summary>
    internal bool HasSmallSegments { get; } = Random.Chance(0.3);

    /// <summary>An offset that goes back below a trim is out of range, so these seeds have no cause for that.</summary>
    internal bool MayTrim => !Incidents.Contains(Incident.LostMajority) && !Habits.HasFlag(Habits.CommitsAfterRemoval);

    internal double StoreLatencyMsMax { get; } = Pick(Random, 5, 50);

    private int UploadIntervalSeconds { get; } = Pick(Random, 2, 5, 20);

    /// <summary>True if the input expires in a recovery. A disk that is low on space would end the pause.</summary>
    internal bool ExpiresInput
    {
        get => field && !Faults.Contains(Fault.FullDisk);
    } = Random.Chance(0.6);

    public override string ToString() =>
        $"{Brokers} brokers; {string.Join(", ", Incidents)}; {string.Join(", ", Faults)}; {string.Join(", ", Procedures)}; {string.Join(", ", Applications)}; {Habits}";

    /// <summary>Returns no partition of a topic that this seed does not use.</summary>
    internal List<TopicPartition> PartitionsOf(params string[] topics) =>
        [
            .. from topic in topics
            from index in Enumerable.Range(0, PartitionCountOf(topic))
            select new TopicPartition(topic, index),
        ];

    internal void Configure(BrokerOptions options)
    {
        options.Tiering.Url = HasBucket ? StoreLink.Url : null;
        options.Tiering.UploadInterval = TimeSpan.FromSeconds(UploadIntervalSeconds);
        options.SchemaRegistry.Port = Applications.Contains(Application.Schemas) ? 8081 : null;
        options.Storage.WalSize = HasWal ? 256 << 10 : 0;
        options.TopicDefaults["min.insync.replicas"] = $"{Math.Min(MinInSyncReplicas, Replicas)}";
        if (ExpiresInput)
            options.TopicDefaults[BrokerConfigs.LogRetentionCheckIntervalMs] = "2000";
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

    private int PartitionCountOf(string topic) =>
        topic switch
        {
            Topics.Events or Topics.Results => Partitions,
            Topics.DeadLetters => HasDeadLetters ? 1 : 0,
            TopicNames.Schemas => Applications.Contains(Application.Schemas) ? 1 : 0,
            _ => CoordinatorPartitions,
        };

    private List<Incident> DrawIncidents()
    {
        var count =
            Brokers == 1 ? 2 + Random.Next(3)
            : Focus is [] ? Pick(Random, 0, 0, 1, 1, 2)
            : Pick(Random, 1, 2);
        var kinds = Focus is [] ? Enum.GetValues<Incident>() : Focus;
        kinds = Brokers switch
        {
            < 3 => [.. kinds.Where(static kind => kind != Incident.LostMajority)],
            5 => [.. kinds, .. kinds.Select(static _ => Incident.LostMajority)],
            _ => kinds,
        };
        return [.. Enumerable.Range(0, count).Select(_ => Pick(Random, kinds))];
    }

    private static T Pick<T>(DeterministicRandom random, params T[] choices) => choices[random.Next(choices.Length)];

    private static List<T> Some<T>(DeterministicRandom random, double chance)
        where T : struct, Enum => [.. Enum.GetValues<T>().Where(_ => random.Chance(chance))];
}

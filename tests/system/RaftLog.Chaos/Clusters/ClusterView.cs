using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace RaftLog.Chaos.Clusters;

/// <summary>Topic metadata as seen by an admin client.</summary>
internal sealed class ClusterView : IDisposable
{
    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(5);

    private readonly IAdminClient _admin;

    internal ClusterView(string bootstrap, int requestMsMax = 5000) => _admin = new AdminClientBuilder(
            new AdminClientConfig
            {
                BootstrapServers = bootstrap,
                ReconnectBackoffMs = 20,
                ReconnectBackoffMaxMs = 200,
                SocketTimeoutMs = requestMsMax,
            }
        ).SetLogHandler((_, _) => { }).Build();

    internal Task CreateTopicAsync(
        string topic,
        int partitions,
        int replicas,
        Dictionary<string, string>? configs = null
    ) =>
        _admin.CreateTopicsAsync(
            [
                new TopicSpecification
                {
                    Name = topic,
                    NumPartitions = partitions,
                    ReplicationFactor = (short)replicas,
                    Configs = configs,
                },
            ],
            new CreateTopicsOptions
            {
                RequestTimeout = TimeSpan.FromSeconds(60),
                OperationTimeout = TimeSpan.FromSeconds(60),
            }
        );

    internal Task AddPartitionsAsync(string topic, int total) =>
        _admin.CreatePartitionsAsync(
            [new PartitionsSpecification { Topic = topic, IncreaseTo = total }],
            new CreatePartitionsOptions
            {
                RequestTimeout = TimeSpan.FromSeconds(90),
                OperationTimeout = TimeSpan.FromSeconds(60),
            }
        );

    /// <summary>Requests a preferred leader election for the topic's partitions.</summary>
    /// <returns>False if the request failed.</returns>
    internal async Task<bool> ElectPreferredAsync(string topic)
    {
        try
        {
            var partitions = (Partitions(topic) ?? [])
                .Select(p => new TopicPartition(topic, new Partition(p.PartitionId)))
                .ToList();
            await _admin.ElectLeadersAsync(
                ElectionType.Preferred,
                partitions,
                new ElectLeadersOptions { RequestTimeout = TimeSpan.FromSeconds(10) }
            );
            return true;
        }
        catch (KafkaException)
        {
            return false; // also if a preferred replica was already the leader
        }
    }

    /// <summary>
    /// Returns each partition's leader node id (-1 if leaderless) according to one broker; null if no broker responded.
    /// </summary>
    internal Dictionary<int, int>? Leaders(string topic) =>
        Partitions(topic)?.ToDictionary(p => p.PartitionId, p => p.Leader);

    /// <summary>Returns a partition's replicas, preferred leader first; empty if no broker responded.</summary>
    internal List<int> ReplicasOf(string topic, int partition) =>
        [.. Partitions(topic)?.Find(p => p.PartitionId == partition)?.Replicas ?? []];

    /// <summary>True when every partition has a leader and that many replicas in sync.</summary>
    internal bool IsWhole(string topic, int inSync) =>
        Partitions(topic) is { } partitions
        && partitions.All(p => p.Leader >= 0 && p.Error.Code == ErrorCode.NoError && p.InSyncReplicas.Length >= inSync);

    /// <summary>
    /// True when every partition has its preferred leader, so no leadership transfer to a restarted broker is pending.
    /// </summary>
    internal bool IsSettled(string topic) =>
        Partitions(topic) is { } partitions && partitions.All(p => p.Leader == p.Replicas[0]);

    internal bool WaitUntilWhole(string topic, int inSync, TimeSpan atMost) =>
        Polling.Until(() => IsWhole(topic, inSync), atMost);

    internal string Describe(string topic) =>
        Partitions(topic) is { } partitions
            ? string.Join(
                "; ",
                partitions
                    .GroupBy(p =>
                        $"leader {p.Leader}, in sync {string.Join(',', p.InSyncReplicas.Order())}, {p.Error.Code}"
                    )
                    .Select(g => $"{string.Join(',', g.Select(p => p.PartitionId).Take(10))}: {g.Key}")
            )
            : "no metadata";

    public void Dispose() => _admin.Dispose();

    private List<PartitionMetadata>? Partitions(string topic)
    {
        try
        {
            var metadata = _admin.GetMetadata(topic, RequestMax).Topics.SingleOrDefault();
            return metadata is null || metadata.Partitions.Count == 0 ? null : metadata.Partitions;
        }
        catch (KafkaException)
        {
            return null;
        }
    }
}

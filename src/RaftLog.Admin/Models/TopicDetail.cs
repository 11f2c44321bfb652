namespace RaftLog.Admin.Models;

/// <summary>A topic with its partitions.</summary>
/// <param name="Id">The topic id, in the format of Kafka's tools.</param>
/// <param name="Summary">The same summary as in the topic list.</param>
/// <param name="Partitions">The partitions, in order.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record TopicDetail(
    string Id,
    TopicSummary Summary,
    IReadOnlyList<PartitionDetail> Partitions,
    IReadOnlyList<Gap> Missing
);

/// <summary>A summary of a topic.</summary>
/// <param name="Name">The topic name.</param>
/// <param name="IsInternal">True for an internal topic, which stores broker state.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="ReplicationFactor">The number of replicas per partition.</param>
/// <param name="CleanupPolicy">The cleanup.policy; null without DescribeConfigs on the topic.</param>
/// <param name="Bytes">The size of one copy of the topic; null if any partition had no responding replica.</param>
/// <param name="Records">
/// End offsets minus start offsets, which also counts compacted records and markers; null if any offset is unknown.
/// </param>
/// <param name="Leaderless">Partitions without a leader.</param>
/// <param name="UnderReplicated">Partitions with a leader and a replica that is not in sync.</param>
/// <param name="IsStale">True if the state of any partition is stale.</param>
internal sealed record TopicSummary(
    string Name,
    bool IsInternal,
    int Partitions,
    int ReplicationFactor,
    string? CleanupPolicy,
    long? Bytes,
    long? Records,
    int Leaderless,
    int UnderReplicated,
    bool IsStale = false
);

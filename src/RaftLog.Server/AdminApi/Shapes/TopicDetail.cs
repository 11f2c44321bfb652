namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A topic with its partitions.</summary>
/// <param name="Id">Its id, as Kafka's tools write it.</param>
/// <param name="Summary">What the list of topics says of it.</param>
/// <param name="Partitions">Its partitions, in order.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record TopicDetail(string Id, TopicSummary Summary, IReadOnlyList<PartitionDetail> Partitions, IReadOnlyList<Gap> Missing);

/// <summary>A topic in figures.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsInternal">True for a topic that brokers keep for themselves.</param>
/// <param name="Partitions">How many partitions it has.</param>
/// <param name="ReplicationFactor">How many copies each has.</param>
/// <param name="CleanupPolicy">Its cleanup.policy; null without DescribeConfigs on it.</param>
/// <param name="Bytes">The size of one copy; null when no replica of some partition answered.</param>
/// <param name="Records">End offsets minus start offsets, so compacted records and markers count; null likewise.</param>
/// <param name="Leaderless">Partitions without a leader.</param>
/// <param name="UnderReplicated">Partitions with a leader and a replica that is not in sync.</param>
internal sealed record TopicSummary(
    string Name, bool IsInternal, int Partitions, int ReplicationFactor, string? CleanupPolicy, long? Bytes, long? Records, int Leaderless, int UnderReplicated);

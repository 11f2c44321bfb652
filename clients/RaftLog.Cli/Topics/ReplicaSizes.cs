namespace RaftLog.Cli.Topics;

/// <summary>
/// Partition sizes on the brokers' disks. They are unknown if the user is not authorized to describe the cluster.
/// </summary>
internal sealed class ReplicaSizes
{
    private readonly Dictionary<TopicPartition, long> _largest = [];

    internal static ReplicaSizes Unknown { get; } = new();

    /// <summary>Queries the leaders of the topics' partitions in parallel.</summary>
    internal static async Task<ReplicaSizes> ReadAsync(
        Invocation run,
        AdminClient admin,
        IEnumerable<TopicDescription> topics
    )
    {
        var partitions = (
            from topic in topics
            from each in topic.Partitions.Index()
            select (Name: new TopicPartition(topic.Name, each.Index), each.Item.Leader, each.Item.Replicas)
        ).ToList();
        var leaders = partitions.Select(static each => each.Leader).Where(static leader => leader >= 0).Distinct();
        var responses = await Task.WhenAll(
            leaders.Select(broker =>
                BestEffortQuery.RunAsync(run, $"the replica sizes from broker {broker}", ct =>
                    admin.Cluster.DescribeLogDirsAsync(
                        broker,
                        partitions.Where(each => each.Replicas.Contains(broker)).Select(static each => each.Name),
                        ct
                    )
                )
            )
        );
        var sizes = new ReplicaSizes();
        foreach (
            var (partition, replica) in responses
                .SelectMany(static logDirs => logDirs ?? [])
                .SelectMany(static logDir => logDir.Replicas)
        )
            sizes._largest[partition] = Math.Max(replica.Bytes, sizes._largest.GetValueOrDefault(partition));
        return sizes;
    }

    /// <summary>Returns the size of the largest replica in bytes.</summary>
    internal long? Of(string topic, int partition) =>
        _largest.TryGetValue(new TopicPartition(topic, partition), out var bytes) ? bytes : null;

    /// <summary>
    /// Returns the size of one copy of the topic in bytes, or null if any partition's size is unknown.
    /// </summary>
    internal long? Of(TopicDescription topic) =>
        topic.Partitions.Index().Aggregate((long?)0, (sum, partition) => sum + Of(topic.Name, partition.Index));
}

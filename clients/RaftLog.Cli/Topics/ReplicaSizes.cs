namespace RaftLog.Cli.Topics;

/// <summary>How large partitions are on the brokers' disks. It takes the permission to describe the cluster; without it, no size is known.</summary>
internal sealed class ReplicaSizes
{
    private readonly Dictionary<TopicPartition, long> _largest = [];

    internal static ReplicaSizes Unknown { get; } = new();

    /// <summary>Asks the brokers that lead the partitions of some topics, side by side.</summary>
    internal static async Task<ReplicaSizes> ReadAsync(Invocation run, AdminClient admin, IEnumerable<TopicDescription> topics)
    {
        var leaders = topics.SelectMany(static topic => topic.Partitions).Select(static partition => partition.Leader).Where(static leader => leader >= 0).Distinct();
        var answers = await Task.WhenAll(leaders.Select(broker => Sideline.AskAsync(run, $"The sizes at broker {broker}", ct => admin.DescribeLogDirsAsync(broker, ct))));
        var sizes = new ReplicaSizes();
        foreach (var (partition, replica) in answers.SelectMany(static folders => folders ?? []).SelectMany(static folder => folder.Replicas))
            sizes._largest[partition] = Math.Max(replica.Bytes, sizes._largest.GetValueOrDefault(partition));
        return sizes;
    }

    /// <summary>Bytes of the largest replica.</summary>
    internal long? Of(string topic, int partition) => _largest.TryGetValue(new TopicPartition(topic, partition), out var bytes) ? bytes : null;

    /// <summary>Bytes of one copy of the topic; null unless all partitions are known.</summary>
    internal long? Of(TopicDescription topic) => topic.Partitions.Index().Aggregate((long?)0, (sum, partition) => sum + Of(topic.Name, partition.Index));
}

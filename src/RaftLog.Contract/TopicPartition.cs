namespace RaftLog.Primitives;

/// <summary>
/// Identifies a partition by topic name and index. A topic name can be reused after the topic is deleted.
/// </summary>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <summary><c>topic-partition</c>, as Kafka writes it.</summary>
    public override string ToString() => $"{Topic}-{Partition}";
}

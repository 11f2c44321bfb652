namespace RaftLog.Cli.Clusters;

/// <summary>A partition that is to be on other brokers, or to prefer another leader.</summary>
internal sealed record Move(TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To)
{
    /// <summary>How many replicas have to be filled.</summary>
    internal int Copies => To.Except(From).Count();
}

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>What the cluster's metadata tell a scrape.</summary>
internal interface ILayoutSource
{
    /// <summary>The brokers that clients are told of, with the <c>host:port</c> of each.</summary>
    IEnumerable<(int Id, string Address)> Brokers();

    /// <summary>Every partition of the cluster, wherever it lies.</summary>
    IEnumerable<PartitionLayout> Partitions();

    /// <summary>How many partitions a topic has; 0 when there is no such topic.</summary>
    int PartitionCountOf(string topic);
}

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>The cluster metadata read by a scrape.</summary>
internal interface ILayoutSource
{
    /// <summary>The brokers advertised to clients, each with its <c>host:port</c>.</summary>
    IEnumerable<(int Id, string Address)> Brokers();

    /// <summary>Every partition in the cluster, on any broker.</summary>
    IEnumerable<PartitionLayout> Partitions();

    /// <summary>Returns a topic's partition count, or 0 if the topic does not exist.</summary>
    int PartitionCountOf(string topic);
}

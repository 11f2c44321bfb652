namespace RaftLog.Client;

/// <summary>A cluster and its brokers, as reported by one broker.</summary>
public sealed record ClusterDescription
{
    /// <summary>The cluster id.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>
    /// The controller's broker id, or -1 if there is none. Apache Kafka reports an arbitrary broker; see
    /// <see cref="QuorumDescription.Leader"/>.
    /// </summary>
    public int Controller { get; init; } = -1;

    /// <summary>The brokers, sorted by id. Apache Kafka before 4.0 omits fenced brokers.</summary>
    public IReadOnlyList<BrokerDescription> Brokers { get; init; } = [];
}

namespace RaftLog.Client;

/// <summary>A cluster and its brokers, as one of them knows it.</summary>
public sealed record ClusterDescription
{
    /// <summary>Its id.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>The broker that leads the metadata; -1 while there is none. Apache Kafka names any broker here: see <see cref="QuorumDescription.Leader"/>.</summary>
    public int Controller { get; init; } = -1;

    /// <summary>By their ids. Those that are fenced are missing with Apache Kafka before 4.0.</summary>
    public IReadOnlyList<BrokerDescription> Brokers { get; init; } = [];
}

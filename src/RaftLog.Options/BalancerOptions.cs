namespace RaftLog.Server.Configuration;

/// <summary>The <c>cluster.balancer</c> section. Cluster-wide dynamic configs take precedence.</summary>
public sealed class BalancerOptions
{
    /// <summary>Whether the controller balances replicas, and recreates the replicas of lost brokers.</summary>
    public bool Enabled { get; set; }

    /// <summary>How long a broker must be down before its replicas are recreated on other brokers.</summary>
    public TimeSpan BrokerDownTimeout { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>The maximum number of partitions that are copied at a time, 2 to 1,000.</summary>
    public int ReassignmentsMax { get; set; } = 8;
}

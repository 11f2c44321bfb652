using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.BalancerOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>cluster.balancer</c>.</summary>
internal static class BalancerKeys
{
    internal static SectionKey<ClusterOptions, BalancerOptions> Section() =>
        new(
            "balancer",
            o => o.Balancer,
            "Continuous balancing. Use the same values on all brokers. Settings made with `raftlog cluster balancer` take precedence.",
            Flag(
                "enabled",
                o => o.Enabled,
                (o, v) => o.Enabled = v,
                "Give new brokers their share of replicas, even out disk usage, and recreate the replicas of lost brokers."
            ),
            Key(
                "brokerDownTimeout",
                new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)),
                o => o.BrokerDownTimeout,
                (o, v) => o.BrokerDownTimeout = v,
                "How long a broker must be down before its replicas are recreated on other brokers."
            ),
            Key(
                "reassignmentsMax",
                new WholeNumber(2, 1000),
                o => o.ReassignmentsMax,
                (o, v) => o.ReassignmentsMax = v,
                "The maximum number of partitions that the balancer copies at a time."
            )
        );
}

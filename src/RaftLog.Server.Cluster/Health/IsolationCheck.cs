using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Health;

/// <summary>
/// Makes a broker unready while it is cut off from a cluster that may be running without it, so that a load balancer
/// sends new clients to the other brokers. A broker that reaches any peer stays ready, and so does the last survivor:
/// clients would find no better broker.
/// </summary>
internal static class IsolationCheck
{
    private const string Name = "network";

    internal static HealthCheck Run(BrokerNode node, ClusterMember member)
    {
        if (node.Network is not { } network || !member.Metadata.IsStale || node.Host.Peers.Alive.Count > 0)
            return new HealthCheck(Name, true, "not isolated");

        var (image, refusing) = (member.Metadata.Image, network.Refusing);
        var voters = member.Metadata.Status.Configuration.Voters;
        var mayBeRunning = voters.Count(voter =>
            voter.Node != node.Identity.Node
            && !refusing.Contains(voter.Node)
            && node.Peers?.HasOtherDirectory(voter.Node) != true
            && image.TryGetBroker(voter.Node, out var broker)
            && !broker.IsFenced
        );
        return mayBeRunning > voters.Count / 2
            ? new HealthCheck(Name, false, "isolated: no other broker is reachable; check this broker's network")
            : new HealthCheck(Name, true, "too many metadata voters are down for the cluster to run elsewhere");
    }
}

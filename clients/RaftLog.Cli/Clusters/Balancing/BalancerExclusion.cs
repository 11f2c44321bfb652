using RaftLog.Configs;

namespace RaftLog.Cli.Clusters.Balancing;

/// <summary><c>raftlog cluster balancer exclude</c> and <c>include</c></summary>
internal sealed class BalancerExclusion(bool excludes)
    : NodeVerb(
        excludes ? "exclude" : "include",
        excludes
            ? "Reassign no replicas to a broker. The broker keeps its current replicas."
            : "Let an excluded or drained broker receive replicas again.",
        excludes ? "raftlog cluster balancer exclude 3" : "raftlog cluster balancer include 3"
    )
{
    private readonly bool _excludes = excludes;

    protected override Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        snapshot.RequireStatus();
        snapshot.RequireController();
        var (id, where) = (broker.Id, _excludes ? "from balancing" : "in balancing");
        return run.ApplyAsync(
            "BalancerExclusion",
            new PlannedChange(
                $"{Name} broker {id} {where}",
                $"Broker {id} is {(_excludes ? "excluded" : "included")} {where}.",
                new Row { { "broker", id }, { "excluded", _excludes } },
                () => BrokerSwitches.SetAsync(admin, id, OperationsConfigs.BalancerExclude, _excludes, run.Token)
            )
        );
    }
}

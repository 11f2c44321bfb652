using RaftLog.Simulator.Shares;

namespace RaftLog.Simulator;

/// <content>The run with share groups.</content>
public sealed partial class Cluster
{
    private ShareWorkload? _shares;

    /// <summary>Runs share groups, transactions and compaction under all faults that lose no committed data.</summary>
    public static Outcome RunShares(ulong seed, long events, TextWriter? trace = null) =>
        new Cluster(Swarm.FirstWideSeed + (4 * seed) + 2, trace, RunKind.Shares).Run(cluster =>
            cluster.RunShares(events)
        );

    private void RunShares(long events)
    {
        var shares = _shares = new ShareWorkload(_world, _swarm.Groups, _network, _nodes, _clients);
        Break(events);
        Recover();
        SettleTransactions();
        shares.AlignClocks();

        var unfinished = "";
        if (
            !RunUntil(200 * ElectionTimeoutMs, () =>
                (unfinished = string.Concat(PromisedLeaders().Select(led => shares.Drain(led.Leader, led.Group)))) == ""
            )
        )
            throw new ViolationException("ShareGroupsFinish", unfinished);
        foreach (var (leader, group) in PromisedLeaders())
            shares.RequireEnded(leader, group);
    }
}

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster</c></summary>
internal sealed class ClusterCommand : Command
{
    public ClusterCommand()
        : base("cluster", "See how the cluster is, and change what is on which broker.")
    {
        Add(new ClusterStatus());
        Add(new ClusterHealth());
        Add(new ClusterNodes());
        Add(new ClusterRaft());
        Add(new Command("node", "Let a broker leave, or give it a vote.") { new NodeDrain(), new NodeRemove(), new NodePromote() });
        Add(new ClusterRebalance());
        var reassignments = new Command("reassignments", "List, throttle or cancel partition reassignments.") { new MovesList(), new MovesThrottle(), new MovesCancel() };
        reassignments.Aliases.Add("moves");
        Add(reassignments);
        Add(new Command("features", "What is switched on for the whole cluster.") { new FeaturesList(), new FeaturesUpgrade() });
    }
}

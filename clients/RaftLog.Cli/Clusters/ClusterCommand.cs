using RaftLog.Cli.Backups;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster</c></summary>
internal sealed class ClusterCommand : Command
{
    public ClusterCommand()
        : base("cluster", "Inspect the cluster, and manage brokers and replica placement.")
    {
        Add(new ClusterStatus());
        Add(new ClusterHealth());
        Add(new ClusterNodes());
        Add(new ClusterRaft());
        Add(
            new Command("node", "Drain or remove a broker, or make it a metadata voter.")
            {
                new NodeDrain(),
                new NodeRemove(),
                new NodePromote(),
            }
        );
        Add(new ClusterRebalance());
        var reassignments = new Command("reassignments", "List, throttle or cancel partition reassignments.")
        {
            new ReassignmentsList(),
            new ReassignmentsThrottle(),
            new ReassignmentsCancel(),
        };
        reassignments.Aliases.Add("moves");
        Add(reassignments);
        Add(new BackUp());
        Add(new ListBackups());
        Add(new VerifyBackup());
        Add(new RestoreBackup());
        Add(
            new Command("features", "List or upgrade cluster-wide feature levels.")
            {
                new FeaturesList(),
                new FeaturesUpgrade(),
            }
        );
    }
}

using RaftLog.Cli.Backups;
using RaftLog.Cli.Clusters.Balancing;
using RaftLog.Cli.Clusters.Maintenance;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster</c></summary>
internal sealed class ClusterCommand : Command
{
    public ClusterCommand()
        : base("cluster", "Inspect the cluster, and manage brokers and replica placement.")
    {
        Add(new ClusterStatus { Aliases = { "info" } });
        Add(new ClusterHealth());
        Add(new ClusterNodes());
        Add(new ClusterRaft());
        Add(
            new Command("config", "Show and change broker configs at run time.")
            {
                new ClusterConfigGet(),
                new ClusterConfigSet(),
                new ClusterConfigUnset(),
            }
        );
        Add(
            new Command("node", "Drain or remove a broker, or make it a metadata voter.")
            {
                new NodeDrain(),
                new NodeRemove(),
                new NodePromote(),
            }
        );
        Add(new ClusterRestartCheck());
        Add(
            new Command("maintenance", "Prepare a broker for a restart or other planned work (RaftLog only).")
            {
                new MaintenanceEnable(),
                new MaintenanceDisable(),
                new MaintenanceStatus(),
            }
        );
        Add(new ClusterRebalance());
        Add(
            new Command("balancer", "Control continuous balancing (RaftLog only).")
            {
                new BalancerShow(),
                new BalancerSwitch(enables: true),
                new BalancerSwitch(enables: false),
                new BalancerExclusion(excludes: true),
                new BalancerExclusion(excludes: false),
            }
        );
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
        Add(new DetachBackup());
        Add(
            new Command("features", "List or upgrade cluster-wide feature levels.")
            {
                new FeaturesList(),
                new FeaturesUpgrade(),
            }
        );
    }
}

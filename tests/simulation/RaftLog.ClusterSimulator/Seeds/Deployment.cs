using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>
/// The clusters and the clients of one seed. A recovery can replace the cluster that the clients use.
/// </summary>
internal sealed class Deployment
{
    internal Deployment(World world, Incident[] focus)
    {
        (World, Swarm, Ledger) = (world, new Swarm(world.Random.Fork(), focus), new Ledger(world));
        Site = new Site(world, Swarm, new());
        Workload = new Workload(() => Site.Cluster, Swarm, Ledger);
    }

    internal World World { get; }

    internal Swarm Swarm { get; }

    internal Ledger Ledger { get; }

    internal Workload Workload { get; }

    /// <summary>The cluster that the clients use.</summary>
    internal Site Site { get; private set; }

    internal Site? Standby { get; set; }

    /// <summary>False if the latest incident has rewound no group in its input.</summary>
    internal bool IsInputRecovered { get; set; }

    /// <summary>Loses the cluster, stops the clients, and points them at its successor.</summary>
    internal void ReplaceSite(Site successor)
    {
        Ledger.Losses.BeginRecovery();
        Site.Destroy();
        Workload.Stop(static _ => true);
        (Site, Standby) = (successor, null);
    }

    /// <summary>Notes that every partition continues from a copy that was complete at the given time.</summary>
    internal void Recovered(TimeSpan copiedAt, Func<TopicPartition, long?>? endOf = null)
    {
        foreach (
            var partition in Swarm.PartitionsOf(
                Topics.Events,
                Topics.Results,
                TopicNames.ConsumerOffsets,
                TopicNames.Schemas
            )
        )
            Ledger.Records.Recovered(partition, copiedAt, endOf?.Invoke(partition));
        Ledger.Groups.Recovered();
    }
}

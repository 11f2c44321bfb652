using RaftLog.ClusterSimulator.Brokers;
using RaftLog.Server.Cluster.Network;
using static RaftLog.Server.Cluster.Network.MemoryPeers;

namespace RaftLog.ClusterSimulator.Scale;

/// <summary>The work of a whole cluster. Everything except <see cref="CpuTime"/> is deterministic.</summary>
internal sealed record Cost
{
    internal required TimeSpan VirtualTime { get; init; }

    /// <summary>The CPU time of all brokers and of the simulator.</summary>
    internal required TimeSpan CpuTime { get; init; }

    internal required long NodeHeartbeats { get; init; }

    internal required long MetadataMessages { get; init; }

    internal required long PartitionMessages { get; init; }

    internal required long MetadataEntries { get; init; }

    internal required IReadOnlyDictionary<PeerCallKind, int> Calls { get; init; }

    internal static Cost SoFar(SimulatedCluster cluster) =>
        new()
        {
            VirtualTime = cluster.World.Now,
            CpuTime = Environment.CpuUsage.TotalTime,
            NodeHeartbeats = cluster.Peers.Messages.GetValueOrDefault(Traffic.NodeHeartbeat),
            MetadataMessages = cluster.Peers.Messages.GetValueOrDefault(Traffic.MetadataGroup),
            PartitionMessages = cluster.Peers.Messages.GetValueOrDefault(Traffic.PartitionGroup),
            MetadataEntries = cluster.Machines.Max(static machine =>
                machine.IsReady ? machine.Server.Member.Metadata.Status.CommitIndex.Value : 0
            ),
            Calls = cluster.Peers.Calls.ToDictionary(),
        };

    internal Cost Since(Cost earlier) =>
        new()
        {
            VirtualTime = VirtualTime - earlier.VirtualTime,
            CpuTime = CpuTime - earlier.CpuTime,
            NodeHeartbeats = NodeHeartbeats - earlier.NodeHeartbeats,
            MetadataMessages = MetadataMessages - earlier.MetadataMessages,
            PartitionMessages = PartitionMessages - earlier.PartitionMessages,
            MetadataEntries = MetadataEntries - earlier.MetadataEntries,
            Calls = Calls
                .Select(each => KeyValuePair.Create(each.Key, each.Value - earlier.Calls.GetValueOrDefault(each.Key)))
                .Where(static each => each.Value > 0)
                .ToDictionary(),
        };

    public override string ToString() =>
        $"{VirtualTime.TotalSeconds:F2} s, {CpuTime.TotalSeconds:F1} s of CPU time, {NodeHeartbeats} node heartbeats, "
        + $"{PartitionMessages} messages of partitions, {MetadataMessages} of the metadata group, "
        + $"{MetadataEntries} metadata entries; calls: "
        + string.Join(", ", Calls.OrderBy(static each => each.Key).Select(static each => $"{each.Key} {each.Value}"));
}

using System.Runtime.CompilerServices;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// Chooses the replica that serves a consumer with <c>client.rack</c> (KIP-392, ADR 0033). Leader and follower apply
/// the same rule, so a follower serves only the consumers that the leader could have sent to it. Thread-safe.
/// </summary>
internal sealed class ReplicaSelector(IClusterMetadata cluster, TimeProvider time)
{
    // The registry defines every name in BrokerConfigs.
    private readonly ConfigDefinition _selectorClass = BrokerConfigs.Registry.Find(BrokerConfigs.ReplicaSelectorClass)!;
    private readonly ConditionalWeakTable<ClientIdentity, RedirectHistory> _redirects = [];

    /// <summary>Marks the resolved targets that are redirected, or that this broker may serve as a follower.</summary>
    internal void Route(MetadataImage image, ClientIdentity client, string rack, List<FetchTarget> targets)
    {
        // Without a controller the ISR in the metadata is frozen, so a lagging follower would keep its consumers.
        if (cluster.IsStale || string.IsNullOrEmpty(cluster.Configs.BrokerConfig(image, _selectorClass).Value))
            return;
        var inMaintenance = image.BrokerInMaintenance();
        var isLocalRack = cluster.SelfId != inMaintenance && ServesRack(image, cluster.SelfId, client, rack);
        foreach (var target in targets)
        {
            if (target.Partition is not { } replica || !image.TryGetPartition(replica.Id, out var partition))
                continue;
            if (isLocalRack)
            {
                target.AllowsFollower = PartitionView.IsInSync(image, partition, cluster.SelfId);
                continue;
            }

            // The leader itself responds to an offset that is out of range or not yet committed.
            var (status, offset) = (replica.Status, new Offset(target.Query.FetchOffset));
            if (replica.Report is not { } report || offset < status.LogStartOffset || offset > status.HighWatermark)
                continue;
            foreach (var follower in partition.Replicas)
            {
                if (
                    follower == inMaintenance
                    || !ServesRack(image, follower, client, rack)
                    || !report.InSync.Contains(follower)
                    || !PartitionView.IsInSync(image, partition, follower)
                )
                    continue;
                var history = _redirects.GetOrAdd(client, static (_, time) => new RedirectHistory(time), time);
                if (history.TryRedirect(replica.Id, offset, hasBacklog: offset < status.HighWatermark))
                    target.PreferredReadReplica = follower;
                break;
            }
        }
    }

    private static bool ServesRack(MetadataImage image, NodeId node, ClientIdentity client, string rack) =>
        image.TryGetBroker(node, out var broker)
        && !broker.IsFenced
        && broker.Rack == rack
        && broker.FindEndpoint(client.Listener) is not null;
}

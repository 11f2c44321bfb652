using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>
/// Sends the reassignment target and the preferred leader to the local replicas. Only a leader acts on them. Runs on
/// the <see cref="PartitionApplier"/> loop.
/// </summary>
internal sealed class PlacementApplier(ReplicationHost host)
{
    // The last placement sent to each open partition. Resending it would needlessly wake a quiesced group.
    private readonly Dictionary<RaftGroupId, Placement> _applied = [];

    internal void Apply(TopicImage topic, PartitionImage partition)
    {
        var group = topic.GroupOf(partition.Index);
        if (!host.TryGet(group, out var open))
        {
            Forget(group);
            return;
        }

        open.Published.ReassignmentReplicaCount = partition.ReassignmentReplicaCount;
        open.Published.ReportedConfigurationIndex = partition.State.ConfigurationIndex;
        var wanted = new Placement(partition.Target, partition.Wanted[0].Node);
        if (_applied.TryGetValue(group, out var applied) && applied.IsSameAs(wanted))
            return;
        _applied[group] = wanted;
        open.SetTarget(
            partition.HasTarget ? [.. partition.Target.Select(static r => new Member(r.Node, r.NodeUuid))] : null
        );
        open.PreferLeader(wanted.Preferred);
    }

    /// <summary>Makes the next <see cref="Apply"/> send the placement again, for a new replica.</summary>
    internal void Forget(RaftGroupId group) => _applied.Remove(group);

    private readonly record struct Placement(ImmutableArray<ReplicaIdentity> Target, NodeId Preferred)
    {
        internal bool IsSameAs(Placement other) => Preferred == other.Preferred && Target.SequenceEqual(other.Target);
    }
}

using RaftLog.Admin.Status;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Health;

/// <summary>Samples partitions and disks for a metrics scrape. Reads their published status without locking.</summary>
internal sealed class MetricsSource(BrokerNode node, ClusterMember member) : IBrokerMetricsSource
{
    public IEnumerable<PartitionSample> Partitions()
    {
        var replicaHealth = new ReplicaHealthSnapshot(node, member);
        foreach (var partition in node.Host.Partitions)
        {
            var status = partition.Status;
            var leader = replicaHealth.LeaderOf(partition, status);
            var isLeader = status.IsLeader && !leader.IsNone;
            yield return new PartitionSample(
                partition.Name.Topic,
                partition.Name.Partition,
                RoleOf(status.Health, isLeader),
                leader.Value,
                status.LogStartOffset.Value,
                status.HighWatermark.Value,
                status.LogEndOffset.Value,
                ReplicasOf(partition),
                InSyncReplicas: isLeader ? partition.InSyncCount : 0,
                partition.InSyncReplicasMin,
                partition.SizeInBytes,
                partition.SegmentCount
            )
            {
                IsInternal = TopicNames.IsInternal(partition.Name.Topic),
                LastStableOffset = status.LastStableOffset.Value,
                IsRefilling = replicaHealth.IsRecovering(partition),
                IsDamaged = partition.Corruption is not null && status.Health < ReplicaHealth.Failed,
            };
        }

        foreach (var (group, name, _) in member.Unopened)
        {
            yield return new PartitionSample(
                name.Topic,
                name.Partition,
                ReplicaRole.Failed,
                replicaHealth.ReportedLeaderOf(group).Value,
                LogStartOffset: 0,
                HighWatermark: 0,
                LogEndOffset: 0,
                Replicas: 0,
                InSyncReplicas: 0,
                InSyncReplicasMin: 0,
                SizeBytes: 0,
                Segments: 0
            )
            {
                IsInternal = TopicNames.IsInternal(name.Topic),
                IsOpen = false,
            };
        }
    }

    public IEnumerable<DiskSample> Disks()
    {
        if (node.Host.Space is { } space)
            yield return new DiskSample(node.Partitions.Path, space.Free, space.Total)
            {
                IsFull = !node.Host.AcceptsProduces,
                IsSlow = node.Host.Disk.Report.State != DiskState.Healthy,
                IsFailed = node.Host.Disk.IsFailed,
                Latency = node.Host.Disk.Report.Latency,
                Inodes = space.Inodes,
                Holders = node.Host.DiskHolders,
            };
    }

    public ClusterSample Cluster()
    {
        var image = member.Metadata.Image;
        var metadata = member.Metadata.Status;
        var peers = image.Brokers.Values.Select(static b => b.Id).Where(id => id != member.Metadata.SelfId).ToList();
        var balancerState = member.Balancer.Status?.State;
        return new ClusterSample(
            member.Metadata.Controller.Value,
            member.Metadata.IsController,
            image.Brokers.Count,
            image.Brokers.Values.Count(static b => b.IsFenced),
            peers.Count,
            node.Network?.Connected.Intersect(peers).Count() ?? 0,
            metadata.CommitIndex.Value,
            RoleOf(metadata.Health, metadata.Leader == member.Metadata.SelfId),
            node.Host.QuiescedCount
        )
        {
            Moves = node.Host.ReassignmentsInProgress,
            IsInMaintenance = image.BrokerInMaintenance() == member.Metadata.SelfId,
            IsBalancerBlocked = balancerState == BalancerStatus.Blocked,
            BalancerState = balancerState,
            IsClockTrusted = node.Host.IsClockTrusted,
            ClockDifference = member.ClockSkew,
            MessagesDropped = node.Network?.MessagesDropped ?? 0,
            FollowerLags = [.. node.Host.FollowerLags.Select(static lag => (lag.Follower.Value, lag.Entries))],
        };
    }

    private int ReplicasOf(Partition partition) =>
        member.Metadata.Image.TryGetTopic(partition.Id.TopicId, out var topic)
        && partition.Id.Partition < topic.Partitions.Length
            ? topic.Partitions[partition.Id.Partition].Assignment.CopyCount()
            : 1;

    private static ReplicaRole RoleOf(ReplicaHealth health, bool isLeader)
    {
        if (health >= ReplicaHealth.Failed)
            return ReplicaRole.Failed;
        return isLeader ? ReplicaRole.Leader : ReplicaRole.Follower;
    }
}

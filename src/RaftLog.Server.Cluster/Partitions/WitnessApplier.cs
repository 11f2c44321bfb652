using System.Collections.Concurrent;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>
/// Opens and deletes this broker's witnesses (ADR 0012) according to the committed metadata. Runs on the
/// <see cref="PartitionApplier"/> loop.
/// </summary>
/// <remarks>
/// A witness is stored separately from a full replica of the same partition, so a broker can switch between the two
/// without waiting for a deletion.
/// </remarks>
/// <param name="host">Hosts the witnesses.</param>
/// <param name="self">This broker.</param>
/// <param name="openers">The threads that open witnesses.</param>
/// <param name="tryOpen">Opens a witness. A partition that fails is passed to <see cref="Apply"/> again.</param>
/// <param name="tryApply">Runs any other step for one partition, logging a failure and continuing.</param>
internal sealed class WitnessApplier(
    ReplicationHost host,
    ReplicaIdentity self,
    BlockingLoop openers,
    Action<TopicImage, PartitionImage, Action> tryOpen,
    Action<TopicImage, int, Action> tryApply
)
{
    private readonly ReplicaIdentity _witness = self.AsWitness();
    private readonly ConcurrentDictionary<RaftGroupId, bool> _open = [];

    /// <summary>True if this broker is a current or target witness of the partition.</summary>
    internal bool IsAssignedLocally(PartitionImage partition) => partition.IsPlacedOn(_witness);

    /// <summary>Reconciles the witnesses of partitions that are new, changed or due for a retry.</summary>
    internal void Apply(IEnumerable<(TopicImage Topic, PartitionImage Partition)> partitions)
    {
        var wanted = new List<(TopicImage Topic, PartitionImage Partition)>();
        foreach (var (topic, partition) in partitions)
        {
            // Delete a witness superseded by an unclean election. It holds no records, and must not vote for the
            // abandoned log (ADR 0013).
            if (
                partition.Survivor is { } survivor
                && host.UncleanRecovery.IsOutdated(topic.GroupOf(partition.Index).ForWitness, survivor.Epoch)
            )
                DeleteWitness(topic, partition, excludedAt: null);
            var isOpen = _open.ContainsKey(topic.GroupOf(partition.Index));
            if (IsAssignedLocally(partition) == isOpen)
                continue;
            if (!isOpen)
                wanted.Add((topic, partition));
            else if (partition.State.IsReported)
                DeleteWitness(topic, partition, partition.State.ConfigurationIndex);
        }

        openers.ForEach(wanted, row => Open(row.Topic, row.Partition));
    }

    /// <summary>Stops tracking a deleted topic's witnesses. The host deletes them with the topic's replicas.</summary>
    internal void Deleted(TopicImage topic)
    {
        foreach (var partition in topic.Partitions)
            _open.TryRemove(topic.GroupOf(partition.Index), out _);
    }

    /// <summary>
    /// Runs once after startup, and deletes witnesses that were removed while the broker was down. Each witness is
    /// opened first, because its log may show that it is a member again.
    /// </summary>
    internal void SweepLeftovers(MetadataImage image)
    {
        foreach (var group in host.Witnesses.ListLeftovers())
        {
            if (
                !image.TryGetPartition(group, out var partition)
                || IsAssignedLocally(partition)
                || !partition.State.IsReported
            )
                continue;
            var topic = image.TopicsById[group.TopicId];
            Open(topic, partition);
            DeleteWitness(topic, partition, partition.State.ConfigurationIndex);
        }
    }

    private void Open(TopicImage topic, PartitionImage partition) => tryOpen(topic, partition, () =>
        {
            var group = topic.GroupOf(partition.Index);
            host.Witnesses.Open(
                group,
                NameOf(topic, partition),
                [.. partition.FirstVoters.Select(static v => new Member(v.Node, v.NodeUuid))]
            );
            _open[group] = true;
        });

    private void DeleteWitness(TopicImage topic, PartitionImage partition, LogIndex? excludedAt) =>
        tryApply(topic, partition.Index, () =>
        {
            var group = topic.GroupOf(partition.Index);
            host.Witnesses.DeleteExcluded(group, NameOf(topic, partition), partition.State.LeaderEpoch, excludedAt);
            if (!host.Witnesses.IsOpen(group))
                _open.TryRemove(group, out _);
        });

    private static TopicPartition NameOf(TopicImage topic, PartitionImage partition) =>
        new(topic.Name, partition.Index);
}

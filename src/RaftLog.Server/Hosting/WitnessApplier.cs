using System.Collections.Concurrent;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Opens and throws out this broker's witnesses (ADR 0012) as the committed metadata say; a part of <see cref="PartitionApplier"/>, on its loop.
/// </summary>
/// <remarks>
/// A witness is stored apart from a copy of the same partition. So neither waits for the other to be gone when a broker changes from one to the other.
/// </remarks>
/// <param name="host">What holds the witnesses.</param>
/// <param name="self">This broker.</param>
/// <param name="tryOpen">Opens a witness; after a failure its topic comes again, see <see cref="Apply"/>.</param>
/// <param name="tryIt">Does something else with a partition; a failure is logged and keeps nothing else from being done.</param>
internal sealed class WitnessApplier(
    ReplicationHost host, ReplicaIdentity self, Action<TopicImage, PartitionImage, Action> tryOpen, Action<TopicImage, int, Action> tryIt)
{
    private readonly ReplicaIdentity _witness = self.AsWitness();
    private readonly ConcurrentDictionary<RaftGroupId, bool> _open = [];

    /// <summary>True when this broker shall have a witness of the partition, or has it still.</summary>
    internal bool IsMine(PartitionImage partition) => partition.IsPlacedOn(_witness);

    /// <summary>Brings the witnesses of topics that changed, are new or could not be opened in line with the metadata.</summary>
    internal void Apply(IEnumerable<TopicImage> topics)
    {
        var wanted = new List<(TopicImage Topic, PartitionImage Partition)>();
        foreach (var topic in topics)
        {
            foreach (var partition in topic.Partitions)
            {
                // It has nothing that could be missed, and must not vote for what the partition has left behind (ADR 0013).
                if (partition.Survivor is { } survivor && host.Survivors.IsOutdated(topic.GroupOf(partition.Index).ForWitness, survivor.Epoch))
                    ThrowOut(topic, partition, excludedAt: null);
                var isOpen = _open.ContainsKey(topic.GroupOf(partition.Index));
                if (IsMine(partition) == isOpen) continue;
                if (!isOpen) wanted.Add((topic, partition));
                else if (partition.State.IsReported) ThrowOut(topic, partition, partition.State.ConfigurationIndex);
            }
        }

        Parallel.ForEach(wanted, row => Open(row.Topic, row.Partition));
    }

    /// <summary>A topic was deleted: the host ends its witnesses with its copies.</summary>
    internal void Deleted(TopicImage topic)
    {
        foreach (var partition in topic.Partitions) _open.TryRemove(topic.GroupOf(partition.Index), out _);
    }

    /// <summary>
    /// Once after the start: witnesses of an earlier run whose partitions have gone on without them. Each is opened first, since its log may show that it is a
    /// member again.
    /// </summary>
    internal void SweepLeftovers(MetadataImage image)
    {
        foreach (var group in host.ListWitnessLeftovers())
        {
            if (!image.TryGetPartition(group, out var partition) || IsMine(partition) || !partition.State.IsReported) continue;
            var topic = image.TopicsById[group.TopicId];
            Open(topic, partition);
            ThrowOut(topic, partition, partition.State.ConfigurationIndex);
        }
    }

    private void Open(TopicImage topic, PartitionImage partition) => tryOpen(topic, partition, () =>
    {
        var group = topic.GroupOf(partition.Index);
        host.OpenWitness(group, NameOf(topic, partition), [.. partition.FirstVoters.Select(static v => new Member(v.Node, v.NodeUuid))]);
        _open[group] = true;
    });

    private void ThrowOut(TopicImage topic, PartitionImage partition, LogIndex? excludedAt) => tryIt(topic, partition.Index, () =>
    {
        var group = topic.GroupOf(partition.Index);
        host.DeleteExcludedWitness(group, NameOf(topic, partition), partition.State.LeaderEpoch, excludedAt);
        if (!host.HasWitness(group)) _open.TryRemove(group, out _);
    });

    private static TopicPartition NameOf(TopicImage topic, PartitionImage partition) => new(topic.Name, partition.Index);
}

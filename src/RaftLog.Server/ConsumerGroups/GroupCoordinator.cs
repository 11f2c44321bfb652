using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Coordinators;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>The group coordinators on this broker, over the partitions of <c>__consumer_offsets</c>.</summary>
internal sealed class GroupCoordinator(CoordinatorServices services, IGroupObserver observer) : Coordinator(services, KindOf(services, observer))
{
    private MetadataImage _seen = services.Cluster.Image;

    /// <summary>What makes a shard one of groups.</summary>
    internal static CoordinatorKind KindOf(CoordinatorServices services, IGroupObserver observer)
    {
        var topics = new SharedTopicView();
        return new CoordinatorKind(TopicNames.ConsumerOffsets, "consumer groups", shard => new HostedGroups(shard, services, topics, observer));
    }

    /// <summary>
    /// <see cref="Partition.AppendMarkerAsync"/> for a partition of <c>__consumer_offsets</c>, whose markers must all come this way. When it says
    /// that the marker is committed, the transaction's offsets count or are gone.
    /// </summary>
    internal Task<ProduceOutcome> WriteMarkerAsync(Partition partition, TransactionMarker marker, MarkerKind kind)
    {
        var call = new MarkerCall(partition, marker, kind);
        Post(partition.Id, call);
        return call.Outcome;
    }

    /// <summary>Has the offsets of deleted topics forgotten. Only what was there and is gone by a committed record counts as deleted.</summary>
    protected override void Sweeping(MetadataImage image)
    {
        var before = _seen;
        _seen = image;
        if (ReferenceEquals(before.TopicsById, image.TopicsById)) return;
        var deleted = before.TopicsById.Values
            .Where(topic => !image.TopicsById.ContainsKey(topic.Id))
            .ToDictionary(static topic => topic.Id, static topic => topic.Name);
        if (deleted.Count == 0) return;
        foreach (var shard in Led) shard.Post(new TopicsDeleted(deleted));
    }

    /// <summary>
    /// A shard that is not active misses this. Its offsets of a deleted topic do not count for a new topic of the same name, and the next check for
    /// expired offsets removes them.
    /// </summary>
    private sealed class TopicsDeleted(IReadOnlyDictionary<Guid, string> topics) : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) => (shard.Machine as HostedGroups)?.ForgetTopics(topics);
    }
}

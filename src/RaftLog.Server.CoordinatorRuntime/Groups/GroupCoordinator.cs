using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>The group coordinators on this broker, one per <c>__consumer_offsets</c> partition that it leads.</summary>
internal sealed class GroupCoordinator(CoordinatorServices services, IGroupObserver observer)
    : Coordinator(services, KindOf(services, observer))
{
    private MetadataImage _seen = services.Cluster.Image;

    internal static CoordinatorKind KindOf(CoordinatorServices services, IGroupObserver observer)
    {
        var topics = new SharedTopicView();
        return new CoordinatorKind(TopicNames.ConsumerOffsets, "consumer groups", shard => new HostedGroups(
            shard,
            services,
            topics,
            observer
        ));
    }

    /// <summary>
    /// Replaces <see cref="Partition.AppendMarkerAsync"/> for <c>__consumer_offsets</c>; all markers for that topic
    /// must use this method. When it reports the marker as committed, the transaction's offsets have been applied or
    /// discarded.
    /// </summary>
    internal Task<ProduceOutcome> WriteMarkerAsync(Partition partition, TransactionMarker marker, MarkerKind kind)
    {
        var call = new MarkerCall(partition, marker, kind);
        Post(partition.Id, call);
        return call.Outcome;
    }

    /// <summary>
    /// Deletes the offsets of deleted topics. A topic counts as deleted only if it was in the previous image and a
    /// committed record removed it.
    /// </summary>
    protected override void OnSweep(MetadataImage image)
    {
        var before = _seen;
        _seen = image;
        if (ReferenceEquals(before.TopicsById, image.TopicsById))
            return;
        var deleted = before
            .TopicsById.Values.Where(topic => !image.TopicsById.ContainsKey(topic.Id))
            .ToDictionary(static topic => topic.Id, static topic => topic.Name);
        if (deleted.Count == 0)
            return;
        foreach (var shard in LeaderShards)
            shard.Post(new TopicsDeleted(deleted));
    }

    /// <summary>
    /// Notifies a shard of deleted topics. An inactive shard misses the notification and keeps the topics' offsets.
    /// Those offsets are ignored if a topic with the same name is created, and the next offset expiry check removes
    /// them.
    /// </summary>
    private sealed class TopicsDeleted(IReadOnlyDictionary<Guid, string> topics) : ShardOperation
    {
        internal override void Execute(CoordinatorShard shard) =>
            (shard.Machine as HostedGroups)?.OnTopicsDeleted(topics);
    }
}

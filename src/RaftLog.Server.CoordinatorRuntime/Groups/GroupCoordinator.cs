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
}

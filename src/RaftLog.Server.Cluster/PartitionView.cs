using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster;

/// <summary>A partition as Metadata and DescribeTopicPartitions show it.</summary>
/// <param name="Error">
/// LEADER_NOT_AVAILABLE if there is no usable leader; LISTENER_NOT_FOUND if the leader has no endpoint on the client's
/// listener.
/// </param>
/// <param name="LeaderId">The leader, or -1; never a guess (KP-15).</param>
/// <param name="LeaderEpoch">The epoch of the last known leader, or -1.</param>
/// <param name="Replicas">The replicas, preferred leader first.</param>
/// <param name="InSync">The ISR, including the leader and excluding fenced brokers.</param>
/// <param name="Offline">The replicas on fenced or unregistered brokers.</param>
internal readonly record struct PartitionView(
    ErrorCode Error,
    int LeaderId,
    int LeaderEpoch,
    List<int> Replicas,
    List<int> InSync,
    List<int> Offline
)
{
    /// <summary>Describes a partition for clients of <paramref name="listener"/>.</summary>
    /// <param name="leadership">Looks up the leader.</param>
    /// <param name="topic">The partition's topic.</param>
    /// <param name="listener">The request's listener; null for callers that will not connect to the leader.</param>
    /// <param name="version">The Metadata API version whose rules apply.</param>
    internal static PartitionView Of(
        Leadership leadership,
        MetadataImage image,
        TopicImage topic,
        PartitionImage partition,
        string? listener,
        short version
    )
    {
        var known = leadership.Of(image, topic, partition);
        var error = ErrorOf(image, known.Leader, listener);
        var leader = error == ErrorCode.None ? known.Leader : NodeId.None;
        var nodes = partition.Replicas;
        List<int> replicas = new(nodes.Length),
            inSync = new(nodes.Length),
            offline = [];
        foreach (var replica in nodes)
        {
            replicas.Add(replica.Value);
            var isLive = image.TryGetBroker(replica, out var broker) && !broker.IsFenced;
            if (!isLive)
                offline.Add(replica.Value);
            else if (replica == leader || IsInSync(image, partition, replica))
                inSync.Add(replica.Value);
        }

        var view = new PartitionView(
            error,
            leader.Value,
            known.Epoch > Term.Zero ? known.Epoch.Value : -1,
            replicas,
            inSync,
            offline
        );
        return version == 0 && listener is not null ? view.Reachable(image, listener) : view;
    }

    /// <summary>
    /// Describes a partition for operators. Unlike Metadata, which routes clients, the result names no leader that
    /// has lost its majority, and no unreachable replica as in sync while the controller is missing.
    /// </summary>
    internal static PartitionView ForStatus(
        Leadership leadership,
        MetadataImage image,
        TopicImage topic,
        PartitionImage partition,
        string listener
    )
    {
        var view = Of(leadership, image, topic, partition, listener, short.MaxValue);
        foreach (var replica in view.Replicas)
        {
            if (!leadership.IsDownUnfenced(new NodeId(replica)) || view.Offline.Contains(replica))
                continue;
            view.InSync.Remove(replica);
            view.Offline.Add(replica);
        }

        return leadership.IsOffline(image, topic, partition)
            ? view with
            {
                Error = ErrorCode.LeaderNotAvailable,
                LeaderId = NodeId.None.Value,
            }
            : view;
    }

    /// <summary>
    /// True if the leader last reported the replica as in sync, and its broker has not lost its disk since.
    /// </summary>
    internal static bool IsInSync(MetadataImage image, PartitionImage partition, NodeId replica)
    {
        if (!partition.State.InSync.Contains(replica))
            return false;
        foreach (var voter in partition.State.Voters)
        {
            if (voter.Node == replica && !voter.IsWitness && image.IsReplicaLive(voter))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Applies the rules of Metadata v0: lists only reachable brokers, with REPLICA_NOT_AVAILABLE if any were omitted.
    /// </summary>
    private PartitionView Reachable(MetadataImage image, string listener)
    {
        var replicas = Replicas.Where(IsReachable).ToList();
        var inSync = InSync.Where(IsReachable).ToList();
        var isWhole = replicas.Count == Replicas.Count && inSync.Count == InSync.Count;
        return this with
        {
            Error = Error == ErrorCode.None && !isWhole ? ErrorCode.ReplicaNotAvailable : Error,
            Replicas = replicas,
            InSync = inSync,
        };

        bool IsReachable(int id) =>
            image.Brokers.TryGetValue(id, out var broker)
            && !broker.IsFenced
            && broker.FindEndpoint(listener) is not null;
    }

    private static ErrorCode ErrorOf(MetadataImage image, NodeId leader, string? listener)
    {
        // Fenced brokers are not advertised, so clients could not connect to a fenced leader.
        if (leader.IsNone || !image.TryGetBroker(leader, out var broker) || broker.IsFenced)
            return ErrorCode.LeaderNotAvailable;
        return listener is not null && broker.FindEndpoint(listener) is null
            ? ErrorCode.ListenerNotFound
            : ErrorCode.None;
    }
}

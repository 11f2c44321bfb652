using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Handlers;

/// <summary>A partition as Metadata and DescribeTopicPartitions show it.</summary>
/// <param name="Error">
/// LEADER_NOT_AVAILABLE without a leader that clients could go to, LISTENER_NOT_FOUND when it has no endpoint for theirs.
/// </param>
/// <param name="LeaderId">The leader, or -1; never a guess (KP-15).</param>
/// <param name="LeaderEpoch">The epoch of the last known leader, or -1.</param>
/// <param name="Replicas">The replicas, preferred leader first.</param>
/// <param name="InSync">Those that keep up, without fenced brokers; the leader among them.</param>
/// <param name="Offline">Those on brokers that are not heard from.</param>
internal readonly record struct PartitionView(
    ErrorCode Error, int LeaderId, int LeaderEpoch, List<int> Replicas, List<int> InSync, List<int> Offline)
{
    /// <summary>How a partition looks from <paramref name="listener"/>.</summary>
    /// <param name="services">Where leadership is known.</param>
    /// <param name="image">The metadata.</param>
    /// <param name="topic">Its topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="listener">The listener the request came in on; null for whoever only looks, and connects to no leader.</param>
    /// <param name="version">The version of Metadata by whose rules it is shown.</param>
    internal static PartitionView Of(
        HandlerServices services, MetadataImage image, TopicImage topic, PartitionImage partition, string? listener, short version)
    {
        var known = Leadership.Of(services, image, topic, partition);
        var error = ErrorOf(image, known.Leader, listener);
        var leader = error == ErrorCode.None ? known.Leader : NodeId.None;
        var nodes = partition.Replicas;
        List<int> replicas = new(nodes.Length), inSync = new(nodes.Length), offline = [];
        foreach (var replica in nodes)
        {
            replicas.Add(replica.Value);
            var isLive = image.TryGetBroker(replica, out var broker) && !broker.IsFenced;
            if (!isLive) offline.Add(replica.Value);
            else if (replica == leader || IsInSync(image, partition, replica)) inSync.Add(replica.Value);
        }

        var view = new PartitionView(error, leader.Value, known.Epoch > Term.Zero ? known.Epoch.Value : -1, replicas, inSync, offline);
        return version == 0 && listener is not null ? view.Reachable(image, listener) : view;
    }

    /// <summary>By its leader's last report, unless the broker has lost its disk since.</summary>
    private static bool IsInSync(MetadataImage image, PartitionImage partition, NodeId replica)
    {
        if (!partition.State.InSync.Contains(replica)) return false;
        foreach (var voter in partition.State.Voters)
        {
            if (voter.Node == replica && !voter.IsWitness && image.IsInUse(voter)) return true;
        }

        return false;
    }

    /// <summary>Version 0 names only brokers that the client can reach, and says when that is not all of them.</summary>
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
            image.Brokers.TryGetValue(id, out var broker) && !broker.IsFenced && broker.FindEndpoint(listener) is not null;
    }

    private static ErrorCode ErrorOf(MetadataImage image, NodeId leader, string? listener)
    {
        // Clients are not told of fenced brokers, so they could not connect to one.
        if (leader.IsNone || !image.TryGetBroker(leader, out var broker) || broker.IsFenced) return ErrorCode.LeaderNotAvailable;
        return listener is not null && broker.FindEndpoint(listener) is null ? ErrorCode.ListenerNotFound : ErrorCode.None;
    }
}

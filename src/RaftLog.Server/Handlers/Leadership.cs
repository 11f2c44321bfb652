using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Handlers;

/// <summary>What handlers ask about leadership, in Kafka's terms.</summary>
internal static class Leadership
{
    /// <summary>
    /// Compares the epoch a client names with ours: none when it names none (-1) or the same, FENCED_LEADER_EPOCH when its is older,
    /// UNKNOWN_LEADER_EPOCH when ours is (KP-17).
    /// </summary>
    internal static ErrorCode CheckEpoch(in PartitionStatus status, int currentLeaderEpoch)
    {
        if (currentLeaderEpoch < 0 || currentLeaderEpoch == status.LeaderEpoch.Value) return ErrorCode.None;
        return currentLeaderEpoch < status.LeaderEpoch.Value ? ErrorCode.FencedLeaderEpoch : ErrorCode.UnknownLeaderEpoch;
    }

    /// <summary>Why this replica cannot answer for the partition as its leader; none when it can.</summary>
    internal static ErrorCode CheckLeader(in PartitionStatus status)
    {
        if (status.Health == PartitionHealth.Closed) return ErrorCode.UnknownTopicOrPartition;
        if (status.Health is PartitionHealth.Failed or PartitionHealth.Damaged) return ErrorCode.KafkaStorageError;
        return status.IsLeader ? ErrorCode.None : ErrorCode.NotLeaderOrFollower;
    }

    /// <summary>
    /// Whom clients are told to go to: the newest leader that is known, until a newer one is (KP-15).
    /// </summary>
    /// <remarks>
    /// There are two sources, what the leader reported and what a local replica knows, and the higher term is right (ADR 0008): Raft has one
    /// leader per term. Neither source goes back, so no answer names an older epoch than one before it, or nobody where a leader was named.
    /// A leader that is lost is named until its successor is known, as in Kafka: clients look again after a short pause then, whereas some of
    /// them wait a second or two once a leader was taken back. There are three exceptions: a fenced broker, which clients cannot be sent to (see
    /// <see cref="PartitionView"/>); this broker when its replica is damaged and no other can succeed it; and this broker when it no longer leads and its
    /// metadata is stale, because it may never learn of the successor (see <see cref="StaleMetadata"/>). An answer looks when its turn has
    /// come (<see cref="Requests.RequestContext.RespondInTurn"/>), or it would say what was true before the answers that it waited for.
    /// </remarks>
    internal static KnownLeader Of(HandlerServices services, MetadataImage image, RaftGroupId group) => Of(services.Partitions, services.Cluster, image, group);

    /// <summary>The same for what a broker itself has to take to a leader.</summary>
    internal static KnownLeader Of(IPartitionLookup partitions, IClusterMetadata cluster, MetadataImage image, RaftGroupId group) =>
        Of(partitions, cluster, image, group, image.TryGetPartition(group, out var partition) ? partition : null);

    /// <summary>The same for a partition that has been found in the image already.</summary>
    internal static KnownLeader Of(HandlerServices services, MetadataImage image, TopicImage topic, PartitionImage partition) =>
        Of(services.Partitions, services.Cluster, image, topic.GroupOf(partition.Index), partition);

    /// <summary>
    /// Who leads a partition and can be reached by clients of a listener; null when there is nobody to send them to. A broker that has lost its
    /// leadership does not name itself: clients believe a hint at once, and would come back without a pause until there is a successor.
    /// </summary>
    internal static LeaderHint? HintAt(HandlerServices services, RaftGroupId group, string listener)
    {
        var image = services.Cluster.Image;
        var known = Of(services, image, group);
        if (known.Leader.IsNone || !image.TryGetBroker(known.Leader, out var broker) || broker.IsFenced) return null;
        if (known.Leader == services.Cluster.SelfId && !(services.Partitions.TryGet(group, out var replica) && replica.Status.IsLeader)) return null;
        return broker.FindEndpoint(listener) is { } endpoint ? new LeaderHint(known, endpoint, broker.Rack) : null;
    }

    /// <summary>
    /// True when nobody leads the partition and nobody can: most of its voters are gone, or the last leader has lost its data directory. Clients are sent to the last leader all the same, since they find the
    /// next one sooner that way; whoever asks how the partition does is told the truth.
    /// </summary>
    internal static bool IsOutOfReach(HandlerServices services, MetadataImage image, TopicImage topic, PartitionImage partition)
    {
        if (!partition.State.IsReported) return false;
        if (services.Partitions.TryGet(topic.GroupOf(partition.Index), out var replica) && !replica.Status.Leader.IsNone) return false;
        var voters = partition.State.Voters;
        return voters.Count(image.IsInUse) < VotesNeeded(partition) || voters.Any(voter => voter.Node == partition.Leader && !voter.IsWitness && !image.IsInUse(voter));
    }

    /// <summary>With fewer of the voters that were last reported, nobody can lead.</summary>
    internal static int VotesNeeded(PartitionImage partition)
    {
        // In a joint phase both the outgoing and the incoming are named: half of all may be a majority of each.
        var voters = partition.State.Voters.Length;
        var isJoint = voters > Math.Max(partition.Assignment.Length, partition.Target.Length);
        return (voters / 2) + (isJoint ? 0 : 1);
    }

    private static KnownLeader Of(IPartitionLookup partitions, IClusterMetadata cluster, MetadataImage image, RaftGroupId group, PartitionImage? partition)
    {
        var reported = partition is null ? KnownLeader.None : new KnownLeader(partition.Leader, partition.LeaderEpoch);
        if (!partitions.TryGet(group, out var replica)) return reported;
        var status = replica.Status;
        var known = status.NewestLeaderEpoch > reported.Epoch ? new KnownLeader(status.NewestLeader, status.NewestLeaderEpoch) : reported;
        if (known.Leader != cluster.SelfId) return known;
        var isBroken = status.Health is PartitionHealth.Failed or PartitionHealth.Damaged;
        return (isBroken && !HasSuccessor(image, partition, known.Leader)) || (!status.IsLeader && cluster.IsStale) ? known with { Leader = NodeId.None } : known;
    }

    private static bool HasSuccessor(MetadataImage image, PartitionImage? partition, NodeId lost)
    {
        foreach (var node in partition?.Replicas ?? [])
        {
            if (node != lost && image.TryGetBroker(node, out var broker) && !broker.IsFenced) return true;
        }

        return false;
    }
}

/// <summary>A partition's leader and its epoch, which belong together.</summary>
/// <param name="Leader">The leader; <see cref="NodeId.None"/> when none has ever been known.</param>
/// <param name="Epoch">The epoch it leads or led in; -1 when none has ever been known.</param>
internal readonly record struct KnownLeader(NodeId Leader, Term Epoch)
{
    /// <summary>Nobody, ever.</summary>
    internal static KnownLeader None => new(NodeId.None, Term.None);
}

/// <summary>Where a client that came to the wrong broker should go (KIP-951).</summary>
/// <param name="Known">The leader.</param>
/// <param name="Endpoint">How clients of the listener reach it.</param>
/// <param name="Rack">Where it stands.</param>
internal readonly record struct LeaderHint(KnownLeader Known, BrokerEndpoint Endpoint, string? Rack);

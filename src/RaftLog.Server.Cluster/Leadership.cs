using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;

namespace RaftLog.Server.Cluster;

/// <summary>Leader lookups and leadership checks, in Kafka's terms.</summary>
internal sealed class Leadership(IClusterMetadata cluster, IPartitionLookup partitions)
{
    /// <summary>
    /// Validates the client's leader epoch (KP-17). Returns NONE if it is absent (-1) or current, FENCED_LEADER_EPOCH
    /// if it is older, and UNKNOWN_LEADER_EPOCH if it is newer.
    /// </summary>
    internal static ErrorCode CheckEpoch(in PartitionStatus status, int currentLeaderEpoch)
    {
        if (currentLeaderEpoch < 0 || currentLeaderEpoch == status.LeaderEpoch.Value)
            return ErrorCode.None;
        return currentLeaderEpoch < status.LeaderEpoch.Value
            ? ErrorCode.FencedLeaderEpoch
            : ErrorCode.UnknownLeaderEpoch;
    }

    /// <summary>Returns NONE if this replica can serve as the leader, otherwise the error for the client.</summary>
    internal static ErrorCode CheckLeader(in PartitionStatus status)
    {
        if (status.Health == ReplicaHealth.Closed)
            return ErrorCode.UnknownTopicOrPartition;
        if (status.Health is ReplicaHealth.Failed or ReplicaHealth.Damaged)
            return ErrorCode.KafkaStorageError;
        return status.IsLeader ? ErrorCode.None : ErrorCode.NotLeaderOrFollower;
    }

    /// <summary>Returns the leader to advertise to clients: the most recent known leader (KP-15).</summary>
    /// <remarks>
    /// The sources are the leader's report in the metadata and the local replica. The higher term wins, because Raft
    /// has one leader per term (ADR 0008). Both sources are monotonic, so responses never regress to an older epoch or
    /// to no leader. As in Kafka, a failed leader is advertised until its successor is known. Clients then retry
    /// quickly, whereas some back off for a second or two if there is no leader. There are three exceptions. A fenced
    /// broker is not advertised (see <c>PartitionView</c>). This broker does not advertise itself if its replica is
    /// corrupt or failed and no other replica can take over. Nor does it advertise itself if it no longer leads and its
    /// metadata is stale, because it may never learn of the successor (see <c>StaleMetadata</c>). Look up the leader
    /// just before writing the response (<c>RequestContext.RespondDeferred</c>), or the result could be older than
    /// preceding responses.
    /// </remarks>
    internal KnownLeader Of(MetadataImage image, RaftGroupId group) =>
        Of(image, group, image.TryGetPartition(group, out var partition) ? partition : null);

    /// <summary>Returns the most recent known leader of a partition already looked up in the image.</summary>
    internal KnownLeader Of(MetadataImage image, TopicImage topic, PartitionImage partition) =>
        Of(image, topic.GroupOf(partition.Index), partition);

    /// <summary>
    /// Returns the leader and its endpoint on the listener, or null if clients cannot reach a leader. A broker that has
    /// lost leadership never names itself: clients follow hints without backoff, and would spin until there is a
    /// successor.
    /// </summary>
    internal LeaderHint? FindHint(RaftGroupId group, string listener)
    {
        var image = cluster.Image;
        var known = Of(image, group);
        if (known.Leader.IsNone || !image.TryGetBroker(known.Leader, out var broker) || broker.IsFenced)
            return null;
        if (known.Leader == cluster.SelfId && !(partitions.TryGet(group, out var replica) && replica.Status.IsLeader))
            return null;
        return broker.FindEndpoint(listener) is { } endpoint ? new LeaderHint(known, endpoint, broker.Rack) : null;
    }

    /// <summary>
    /// True when the partition has no leader and cannot elect one, because most voters are down or the last leader has
    /// lost its data directory. Metadata still advertises the last leader, so that clients find its successor sooner.
    /// Descriptions of the partition report it as leaderless.
    /// </summary>
    internal bool IsOffline(MetadataImage image, TopicImage topic, PartitionImage partition)
    {
        if (!partition.State.IsReported)
            return false;
        if (partitions.TryGet(topic.GroupOf(partition.Index), out var replica) && !replica.Status.Leader.IsNone)
        {
            if (replica.Status.IsLeader)
                return !HasLiveQuorum(image, replica);
            if (!cluster.IsStale)
                return false;
        }

        var (voters, leader) = (partition.State.Voters, Of(image, topic, partition).Leader);
        return voters.Count(IsLive) < VotesNeeded(partition)
            || voters.Any(voter => voter.Node == leader && !voter.IsWitness && !IsLive(voter));

        bool IsLive(ReplicaIdentity voter) => image.IsReplicaLive(voter) && !IsDownUnfenced(voter.Node);
    }

    /// <summary>True if the broker is unreachable while no controller is available to fence it.</summary>
    internal bool IsDownUnfenced(NodeId broker) => cluster.IsStale && !cluster.IsReachable(broker);

    /// <summary>
    /// False for a local leader whose majority is unreachable. A quiesced leader (ADR 0010) keeps its role in that
    /// case until a request wakes it.
    /// </summary>
    internal bool HasLiveQuorum(MetadataImage image, Partition replica)
    {
        if (replica.Report is not { } report)
            return true;
        var reachable = 0;
        foreach (var voter in report.Voters)
            reachable += cluster.IsReachable(voter.Node) ? 1 : 0;
        return reachable > report.Voters.Length / 2
            || (
                image.TryGetPartition(replica.Id, out var partition)
                && reachable >= VotesNeeded(partition, report.Voters.Length)
            );
    }

    /// <summary>
    /// Returns the minimum number of votes needed to elect a leader, based on the last reported voters.
    /// </summary>
    internal static int VotesNeeded(PartitionImage partition) => VotesNeeded(partition, partition.State.Voters.Length);

    private static int VotesNeeded(PartitionImage partition, int voters)
    {
        // In joint consensus, Voters lists both the outgoing and the incoming voters. Half of that list may then be
        // enough for a majority of both sets.
        var isJoint = voters > Math.Max(partition.Assignment.Length, partition.Target.Length);
        return (voters / 2) + (isJoint ? 0 : 1);
    }

    private KnownLeader Of(MetadataImage image, RaftGroupId group, PartitionImage? partition)
    {
        var reported = partition is null ? KnownLeader.None : new KnownLeader(partition.Leader, partition.LeaderEpoch);
        if (!partitions.TryGet(group, out var replica))
            return reported;
        var status = replica.Status;
        var known =
            status.NewestLeaderEpoch > reported.Epoch
                ? new KnownLeader(status.NewestLeader, status.NewestLeaderEpoch)
                : reported;
        if (known.Leader != cluster.SelfId)
            return known;
        var isBroken = status.Health is ReplicaHealth.Failed or ReplicaHealth.Damaged;
        return (isBroken && !HasSuccessor(image, partition, known.Leader)) || (!status.IsLeader && cluster.IsStale)
            ? known with
            {
                Leader = NodeId.None,
            }
            : known;
    }

    private static bool HasSuccessor(MetadataImage image, PartitionImage? partition, NodeId lost)
    {
        foreach (var node in partition?.Replicas ?? [])
        {
            if (node != lost && image.TryGetBroker(node, out var broker) && !broker.IsFenced)
                return true;
        }

        return false;
    }
}

/// <summary>A partition's leader and leader epoch.</summary>
/// <param name="Leader">The leader; <see cref="NodeId.None"/> when none has ever been known.</param>
/// <param name="Epoch">The epoch it leads or led in; -1 when none has ever been known.</param>
internal readonly record struct KnownLeader(NodeId Leader, Term Epoch)
{
    /// <summary>No leader has ever been known.</summary>
    internal static KnownLeader None => new(NodeId.None, Term.None);
}

/// <summary>A redirect for a client that contacted the wrong broker (KIP-951).</summary>
/// <param name="Endpoint">The leader's endpoint on the client's listener.</param>
/// <param name="Rack">The leader's rack.</param>
internal readonly record struct LeaderHint(KnownLeader Known, BrokerEndpoint Endpoint, string? Rack);

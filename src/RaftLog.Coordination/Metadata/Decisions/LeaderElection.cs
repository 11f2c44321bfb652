using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Handles preferred ElectLeaders (key 43), and finds partitions that are not led by their preferred leader. Writes no
/// records: the current leader transfers leadership, and a Raft election follows.
/// </summary>
/// <param name="leaderOf">
/// Returns a partition's leader, which may be more recent than the leader in the metadata.
/// </param>
internal sealed class LeaderElection(MetadataImage image, Func<RaftGroupId, (NodeId Leader, Term Epoch)> leaderOf)
{
    /// <summary>Kafka's error message.</summary>
    internal const string NotNeeded = "Leader election not needed for topic partition.";

    /// <param name="partitions">
    /// The partitions, or null for all. With null, partitions that need no election are omitted from the response.
    /// </param>
    public ImmutableArray<ElectionResult> Decide(ImmutableArray<(string Topic, int Partition)>? partitions)
    {
        var results = ImmutableArray.CreateBuilder<ElectionResult>();
        if (partitions is { } named)
        {
            foreach (var (name, partition) in named)
                results.Add(
                    Find(image, name, partition, out var topic) ?? DecidePartition(topic!, topic!.Partitions[partition])
                );
            return results.ToImmutable();
        }

        foreach (var topic in image.TopicsByName.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var result = DecidePartition(topic, partition);
                if (result.Error != ErrorCode.ElectionNotNeeded)
                    results.Add(result);
            }
        }

        return results.ToImmutable();
    }

    /// <summary>
    /// Looks up a requested partition's topic. Returns an error result if the partition does not exist; otherwise null.
    /// </summary>
    internal static ElectionResult? Find(MetadataImage image, string name, int partition, out TopicImage? topic)
    {
        if (!image.TryGetTopic(name, out topic))
            return new(name, partition, ErrorCode.UnknownTopicOrPartition, $"No such topic as {name}");
        return (uint)partition < (uint)topic.Partitions.Length
            ? null
            : new(name, partition, ErrorCode.UnknownTopicOrPartition, $"No such partition as {name}-{partition}");
    }

    private ElectionResult DecidePartition(TopicImage topic, PartitionImage partition)
    {
        var (leader, epoch) = leaderOf(topic.GroupOf(partition.Index));
        var hasLeader = IsLive(leader);
        var preferred = partition.PreferredLeader;
        if (hasLeader && leader == preferred)
        {
            return Reject(ErrorCode.ElectionNotNeeded, NotNeeded);
        }

        var canLead =
            hasLeader
            && IsLive(preferred)
            && preferred != image.BrokerInMaintenance()
            && partition.State.InSync.Contains(preferred)
            && partition.State.Voters.Any(voter => voter.Node == preferred);
        return canLead
            ? new(topic.Name, partition.Index, Transfer: new(topic.GroupOf(partition.Index), leader, epoch, preferred))
            : Reject(ErrorCode.PreferredLeaderNotAvailable, "The preferred leader was not available.");

        ElectionResult Reject(ErrorCode error, string message) => new(topic.Name, partition.Index, error, message);
    }

    private bool IsLive(NodeId node) => image.TryGetBroker(node, out var broker) && !broker.IsFenced;
}

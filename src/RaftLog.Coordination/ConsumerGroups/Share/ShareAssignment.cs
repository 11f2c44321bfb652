using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>
/// Deals each topic's partitions to its subscribers in turn. Every partition of a topic gets the same number of
/// members, and every subscriber gets at least one partition. The result is not sticky, because a member can still
/// acknowledge records of a partition that it has lost.
/// </summary>
internal sealed class ShareAssignment
{
    internal const string AssignorName = "simple";

    private readonly ILookup<string, TopicIdPartition> _byMember;

    internal ShareAssignment(IReadOnlyDictionary<string, ShareGroupMemberMetadataValue> members, TopicView view)
    {
        View = view;
        List<(string Member, TopicIdPartition Partition)> dealt = [];
        var subscriptions = members
            .SelectMany(
                static member => member.Value.SubscribedTopicNames,
                static (member, topic) => (member.Key, topic)
            )
            .GroupBy(static pair => pair.topic, static pair => pair.Key)
            .OrderBy(static subscription => subscription.Key, StringComparer.Ordinal);
        foreach (var subscription in subscriptions)
        {
            if (!view.TryGet(subscription.Key, out var topic))
                continue;
            List<string> subscribers = [.. subscription];
            var partitions = topic.Partitions.Length;
            var sharing = (subscribers.Count + partitions - 1) / partitions;
            for (var slot = 0; slot < partitions * sharing; slot++)
                dealt.Add(
                    (subscribers[dealt.Count % subscribers.Count], new TopicIdPartition(topic.Id, slot / sharing))
                );
            Topics.Add(topic);
            TopicsHash = unchecked(
                (TopicsHash * 1_000_003) + BitConverter.ToInt64(topic.Id.ToByteArray()) + partitions
            );
        }

        _byMember = dealt.ToLookup(static pair => pair.Member, static pair => pair.Partition);
    }

    /// <summary>The metadata from which the assignment was computed.</summary>
    internal TopicView View { get; }

    /// <summary>The subscribed topics that exist.</summary>
    internal List<TopicImage> Topics { get; } = [];

    /// <summary>Changes when a subscribed topic is created, deleted or given more partitions.</summary>
    internal long TopicsHash { get; }

    internal PartitionSet Of(string memberId) => PartitionSet.Of(_byMember[memberId]);
}

using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>
/// Gives every subscriber all partitions of a topic, so that an idle member can take any backlog. If that would make
/// too many pairs, each partition gets an equal number of the subscribers in turn, and each subscriber at least one
/// partition. The result is not sticky, because a member can still acknowledge records of a partition that it has lost.
/// </summary>
internal sealed class ShareAssignment
{
    internal const string AssignorName = "simple";

    /// <summary>The pairs of member and partition per topic. Each pair costs an attempt in every idle fetch.</summary>
    private const int PairsMax = 4096;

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
            var sharingMin = (subscribers.Count + partitions - 1) / partitions;
            var sharing = Math.Clamp(PairsMax / partitions, sharingMin, subscribers.Count);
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

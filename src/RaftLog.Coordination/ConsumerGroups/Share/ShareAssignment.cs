using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>
/// Deals the partitions of each topic to its subscribers in turn, as few to each as possible, like Kafka's assignor.
/// The Java client acquires records from each of its brokers at once, and their locks expire in its buffer. RaftLog's
/// client acquires only what it can start, so it gets all partitions, and an idle worker can take any backlog. The
/// result is not sticky, because a member can still acknowledge records of a partition that it has lost.
/// </summary>
internal sealed class ShareAssignment
{
    internal const string AssignorName = "simple";

    /// <summary>The pairs of member and partition per topic. Each pair costs an attempt in every idle fetch.</summary>
    private const int PairsMax = 4096;

    private readonly Deal _fewest = new();
    private readonly Deal _most = new();

    internal ShareAssignment(IReadOnlyDictionary<string, ShareGroupMemberMetadataValue> members, TopicView view)
    {
        View = view;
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
            _fewest.Add(topic, subscribers, sharingMin);
            _most.Add(topic, subscribers, Math.Clamp(PairsMax / partitions, sharingMin, subscribers.Count));
            Topics.Add(topic);
            TopicsHash = unchecked(
                (TopicsHash * 1_000_003) + BitConverter.ToInt64(topic.Id.ToByteArray()) + partitions
            );
        }
    }

    /// <summary>The metadata from which the assignment was computed.</summary>
    internal TopicView View { get; }

    /// <summary>The subscribed topics that exist.</summary>
    internal List<TopicImage> Topics { get; } = [];

    /// <summary>Changes when a subscribed topic is created, deleted or given more partitions.</summary>
    internal long TopicsHash { get; }

    /// <summary>
    /// Every member gets its fewest partitions, so each partition has a member in any mix of clients.
    /// </summary>
    /// <param name="software">The member's client library; null if unknown.</param>
    internal PartitionSet Of(string memberId, string? software) =>
        PartitionSet.Of(
            _fewest.Of(memberId).Concat(software == ApiVersionsRequest.RaftLogClientName ? _most.Of(memberId) : [])
        );

    private sealed class Deal
    {
        private readonly Dictionary<string, List<TopicIdPartition>> _byMember = [];
        private int _dealt;

        internal List<TopicIdPartition> Of(string memberId) => _byMember.GetValueOrDefault(memberId) ?? [];

        /// <summary>Gives each partition of a topic to the next <paramref name="sharing"/> subscribers.</summary>
        internal void Add(TopicImage topic, List<string> subscribers, int sharing)
        {
            for (var slot = 0; slot < topic.Partitions.Length * sharing; slot++)
            {
                var member = subscribers[_dealt++ % subscribers.Count];
                (_byMember[member] = Of(member)).Add(new TopicIdPartition(topic.Id, slot / sharing));
            }
        }
    }
}

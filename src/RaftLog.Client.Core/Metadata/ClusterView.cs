using System.Collections.Immutable;
using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>An immutable snapshot of the client's cluster metadata.</summary>
/// <param name="ClusterId">The cluster id; null until a broker reports it.</param>
/// <param name="Brokers">The brokers by node id.</param>
/// <param name="Topics">The topics requested so far, by name.</param>
internal sealed record ClusterView(
    string? ClusterId,
    ImmutableDictionary<int, BrokerAddress> Brokers,
    ImmutableDictionary<string, TopicView> Topics
)
{
    internal static ClusterView Empty { get; } =
        new(null, ImmutableDictionary<int, BrokerAddress>.Empty, ImmutableDictionary<string, TopicView>.Empty);

    /// <summary>Merges a metadata response: replaces the brokers and updates the requested topics.</summary>
    /// <param name="response">The response.</param>
    /// <param name="now">The current timestamp, recorded for topics that the broker reports as unknown.</param>
    internal ClusterView With(MetadataResponse response, long now)
    {
        var topics = Topics.ToBuilder();
        foreach (var topic in response.Topics)
        {
            // Name is not null: the request asked for the topic by name.
            var known = topics.GetValueOrDefault(topic.Name!);
            if (topic.ErrorCode == ErrorCode.None && TopicView.Of(topic) is { } view)
                topics[view.Name] = view.NotOlderThan(known);
            else if (topic.ErrorCode == ErrorCode.UnknownTopicOrPartition && known is { MissingSince: null })
                topics[known.Name] = known.Missing(now);
        }

        // A broker that has just started returns an empty broker list.
        var brokers =
            response.Brokers.Count == 0
                ? Brokers
                : response.Brokers.ToImmutableDictionary(
                    static b => b.NodeId,
                    static b => new BrokerAddress(b.Host, b.Port)
                );
        return new ClusterView(response.ClusterId ?? ClusterId, brokers, topics.ToImmutable());
    }

    /// <summary>Finds a partition's leader. Returns false if there is no leader or its address is unknown.</summary>
    internal bool TryGetLeader(TopicPartition partition, out BrokerAddress leader)
    {
        leader = default;
        return Topics.TryGetValue(partition.Topic, out var topic)
            && partition.Partition < topic.Partitions.Length
            && Brokers.TryGetValue(topic.Partitions[partition.Partition].Leader, out leader);
    }

    /// <summary>
    /// Returns true if the topic name now has a different topic id than the given id. Always false for brokers without
    /// topic ids.
    /// </summary>
    internal bool IsRecreated(string topic, Guid id) =>
        id != Guid.Empty && Topics.TryGetValue(topic, out var known) && known.Id != Guid.Empty && known.Id != id;

    internal PartitionView? Find(TopicPartition partition) =>
        Topics.GetValueOrDefault(partition.Topic)?.Partitions.ElementAtOrDefault(partition.Partition);

    /// <summary>True if the brokers did not know a topic when they were last asked for it.</summary>
    internal bool IsMissing(string topic) =>
        !Topics.TryGetValue(topic, out var known) || known.MissingSince is not null;

    /// <summary>Groups items by partition leader. Items without a leader have the key null.</summary>
    internal ILookup<BrokerAddress?, T> ByLeader<T>(IEnumerable<T> items, Func<T, TopicPartition> partitionOf) =>
        items.ToLookup(item => TryGetLeader(partitionOf(item), out var leader) ? leader : (BrokerAddress?)null);
}

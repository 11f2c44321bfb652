using System.Collections.Immutable;
using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>What the client knows of its cluster; immutable.</summary>
/// <param name="ClusterId">Null until a broker answered, or when it does not say.</param>
/// <param name="Brokers">By node id.</param>
/// <param name="Topics">Those that somebody asked for, by name.</param>
internal sealed record ClusterView(
    string? ClusterId, ImmutableDictionary<int, BrokerAddress> Brokers, ImmutableDictionary<string, TopicView> Topics)
{
    internal static ClusterView Empty { get; } =
        new(null, ImmutableDictionary<int, BrokerAddress>.Empty, ImmutableDictionary<string, TopicView>.Empty);

    /// <summary>Takes a broker's answer over: all its brokers, and the topics that it was asked for.</summary>
    /// <param name="response">The answer.</param>
    /// <param name="now">A timestamp: topics that the broker does not know are missing from then on.</param>
    internal ClusterView With(MetadataResponse response, long now)
    {
        var topics = Topics.ToBuilder();
        foreach (var topic in response.Topics)
        {
            var known = topics.GetValueOrDefault(topic.Name!); // asked by name
            if (topic.ErrorCode == ErrorCode.None && TopicView.Of(topic) is { } view) topics[view.Name] = view.NotOlderThan(known);
            else if (topic.ErrorCode == ErrorCode.UnknownTopicOrPartition && known is { MissingSince: null }) topics[known.Name] = known.Missing(now);
        }

        // An answer without brokers is that of one which has just started.
        var brokers = response.Brokers.Count == 0
            ? Brokers
            : response.Brokers.ToImmutableDictionary(static b => b.NodeId, static b => new BrokerAddress(b.Host, b.Port));
        return new ClusterView(response.ClusterId ?? ClusterId, brokers, topics.ToImmutable());
    }

    /// <summary>Finds who leads a partition; false while nobody does, or nobody that has an address.</summary>
    internal bool TryGetLeader(TopicPartition partition, out BrokerAddress leader)
    {
        leader = default;
        return Topics.TryGetValue(partition.Topic, out var topic)
            && partition.Partition < topic.Partitions.Length
            && Brokers.TryGetValue(topic.Partitions[partition.Partition].Leader, out leader);
    }

    /// <summary>True if the name now belongs to another topic than the one with this id. Always false for brokers without topic ids.</summary>
    internal bool IsRecreated(string topic, Guid id) => id != Guid.Empty && Topics.TryGetValue(topic, out var known) && known.Id != Guid.Empty && known.Id != id;

    /// <summary>True if the brokers did not know a topic when they were last asked for it.</summary>
    internal bool IsMissing(string topic) => !Topics.TryGetValue(topic, out var known) || known.MissingSince is not null;

    /// <summary>Sorts what belongs to partitions by the brokers that lead these; what has no leader is under null.</summary>
    internal ILookup<BrokerAddress?, T> ByLeader<T>(IEnumerable<T> items, Func<T, TopicPartition> partitionOf) =>
        items.ToLookup(item => TryGetLeader(partitionOf(item), out var leader) ? leader : (BrokerAddress?)null);
}

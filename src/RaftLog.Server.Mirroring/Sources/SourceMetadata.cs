using RaftLog.Client.Connections;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>A partition's leader at the source.</summary>
/// <param name="Broker">The leader's address.</param>
/// <param name="Epoch">The leader epoch; -1 if the source reports none.</param>
internal sealed record SourceLeader(BrokerAddress Broker, int Epoch);

/// <summary>
/// One metadata response of a source. Unlike a client's cache, it may go back in time, as a restored source does.
/// </summary>
internal sealed class SourceMetadata(MetadataResponse response)
{
    private readonly Dictionary<int, BrokerAddress> _brokers = response
        .Brokers.DistinctBy(static each => each.NodeId)
        .ToDictionary(static each => each.NodeId, static each => new BrokerAddress(each.Host, each.Port));

    private readonly Dictionary<string, MetadataResponse.Topic> _topics = response
        .Topics.DistinctBy(static each => each.Name)
        .ToDictionary(static each => each.Name ?? "");

    private readonly Dictionary<TopicPartition, MetadataResponse.Partition> _partitions = response
        .Topics.SelectMany(static topic =>
            topic.Partitions.Select(each => (Key: new TopicPartition(topic.Name ?? "", each.PartitionIndex), each))
        )
        .DistinctBy(static each => each.Key)
        .ToDictionary();

    internal string ClusterId => response.ClusterId ?? "";

    /// <summary>The id of a broker that is alive.</summary>
    internal int AnyBroker => _brokers.Keys.Min();

    /// <summary>The topics that the mirror's user may describe, without the brokers' own, by name.</summary>
    internal IEnumerable<(string Name, MetadataResponse.Topic Topic)> Topics =>
        from each in _topics
        where each.Value is { IsInternal: false, Partitions.Count: > 0 }
        orderby each.Key
        select (each.Key, each.Value);

    /// <summary>True if the source has the topic of RaftLog's registry, or of Confluent's.</summary>
    internal bool HasSchemaRegistry =>
        ((string[])[TopicNames.Schemas, "_schemas"]).Any(name => PartitionCountOf(name) > 0);

    /// <summary>The partitions of the offsets topic that have no leader. No broker lists their groups.</summary>
    internal IEnumerable<TopicPartition> OfflineCoordinators =>
        from each in _partitions
        where each.Key.Topic == TopicNames.ConsumerOffsets && !_brokers.ContainsKey(each.Value.LeaderId)
        orderby each.Key.Partition
        select each.Key;

    /// <summary>The leader epochs of the offsets topic; empty if the mirror's user may not describe it.</summary>
    internal List<int> CoordinatorEpochs =>
        [
            .. from each in _partitions
            where each.Key.Topic == TopicNames.ConsumerOffsets
            orderby each.Key.Partition
            select each.Value.LeaderEpoch,
        ];

    internal int PartitionCountOf(string topic) => _topics.GetValueOrDefault(topic)?.Partitions.Count ?? 0;

    internal bool Has(TopicPartition name) => name.Partition < PartitionCountOf(name.Topic);

    /// <summary>Returns the partitions below the minimum ISR, which is at most the replication factor.</summary>
    internal IEnumerable<TopicPartition> ListBelow(string topic, int inSyncMin) =>
        from each in _topics.GetValueOrDefault(topic)?.Partitions ?? []
        where each.IsrNodes.Count < Math.Min(inSyncMin, each.ReplicaNodes.Count)
        select new TopicPartition(topic, each.PartitionIndex);

    /// <summary>Omits the partitions that the source lacks.</summary>
    internal Dictionary<TopicPartition, int> EpochsOf(IEnumerable<TopicPartition> names) =>
        names.Where(_partitions.ContainsKey).ToDictionary(static name => name, name => _partitions[name].LeaderEpoch);

    /// <summary>Adds the topics of a later response.</summary>
    internal SourceMetadata With(SourceMetadata later) =>
        new(
            new MetadataResponse
            {
                ClusterId = response.ClusterId,
                Brokers = response.Brokers,
                Topics = [.. later._topics.Values, .. response.Topics],
            }
        );

    /// <exception cref="SourceException">The response is from another cluster than the mirror's.</exception>
    internal SourceMetadata RequireClusterOf(MirrorImage mirror) =>
        ClusterId == mirror.ClusterId
            ? this
            : throw new SourceException(Problems.OtherCluster(mirror.ClusterId, ClusterId));

    /// <summary>
    /// Returns the leader of a mirrored partition, or else the reason that there is none to copy from.
    /// </summary>
    internal (SourceLeader? Leader, MirrorProblem? Problem) FindLeader(TopicPartition name, TopicMirror origin)
    {
        var topic = _topics.GetValueOrDefault(name.Topic);
        if (topic is { ErrorCode: not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition) })
            return (null, SourceException.Describe(topic.ErrorCode, AclOperation.Describe));
        if (topic is not null && origin.IsRecreated(topic.TopicId))
            return (null, Problems.Recreated);
        if (!_partitions.TryGetValue(name, out var partition))
            return (null, Problems.Deleted);
        return _brokers.TryGetValue(partition.LeaderId, out var broker)
            ? (new SourceLeader(broker, partition.LeaderEpoch), null)
            : (null, Problems.NoSourceLeader);
    }
}

using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Creates a mirror's topics, and makes their partition counts and configs follow the source.</summary>
/// <param name="lookup">The controller's configs.</param>
/// <param name="mirror">The mirror, which need not be in the metadata yet.</param>
/// <param name="limits">The limits for new partitions.</param>
/// <param name="newId">Generates topic ids.</param>
public sealed class MirroredTopics(
    MetadataImage image,
    ConfigLookup lookup,
    MirrorImage mirror,
    PlacementLimits limits,
    Func<Guid> newId
)
{
    private readonly MirroredConfigs _configs = new(image, lookup);
    private readonly BrokerCapacity _capacity = new(image, limits);
    private readonly List<MetadataRecord> _records = [];
    private MetadataImage _image = image;

    /// <summary>True if the mirror has the source's topic of this name, or is to create it.</summary>
    public static bool IsFollowed(MetadataImage image, MirrorImage mirror, string name) =>
        image.TryGetTopic(name, out var topic) && topic.Mirror?.Source == mirror.Source
            ? topic.IsMirrored
            : mirror.Selects(name);

    /// <summary>Returns the records for the followed topics, and the outcome of each. Call it once.</summary>
    public Decision<ImmutableArray<FollowedTopic>> Decide(IEnumerable<SourceTopic> topics)
    {
        ImmutableArray<FollowedTopic> results =
        [
            .. topics.Where(topic => IsFollowed(_image, mirror, topic.Name)).Select(Follow),
        ];
        return new([.. _records], results);
    }

    private FollowedTopic Follow(SourceTopic source)
    {
        if (!_image.TryGetTopic(source.Name, out var topic))
            return Create(source);
        if (topic.Mirror is not { } origin || origin.Source != mirror.Source)
            return new(source.Name) { HasNameClash = true };

        // The partitions' leaders report a recreated topic.
        return origin.IsRecreated(source.Id) ? new(source.Name) : Update(topic, source);
    }

    private FollowedTopic Create(SourceTopic source)
    {
        var (configs, rejected) = _configs.Follow(MetadataImage.NoConfigs, source);
        var topic = new NewTopic
        {
            Name = source.Name,
            Id = newId(),
            Partitions = source.Partitions,
            ReplicationFactor = mirror.ReplicationFactor > 0 ? mirror.ReplicationFactor : FactorFor(source),
            Configs = [.. configs.Select(static config => KeyValuePair.Create(config.Name, config.Value))],
        };
        var (records, results) = new TopicCreation(_image, lookup, _capacity).Decide([topic], validateOnly: false);
        if (results[0].Error != ErrorCode.None)
            return new(source.Name) { Error = results[0].Message };
        Append([.. records, new SetTopicMirrorRecord(topic.Id, new TopicMirror(mirror.Source, source.Id))]);
        return new(source.Name)
        {
            RejectedConfigs = rejected,
            MissingReplicas = source.ReplicationFactor - results[0].ReplicationFactor,
        };
    }

    /// <summary>Keeps the source's factor as far as the brokers allow, but not below this cluster's default.</summary>
    private short FactorFor(SourceTopic source) =>
        (short)Math.Min(source.ReplicationFactor, _image.Brokers.Count) is var kept
        && kept >= lookup.BrokerSettings(_image).DefaultReplicationFactor
            ? kept
            : (short)-1;

    private FollowedTopic Update(TopicImage topic, SourceTopic source)
    {
        var (changes, rejected) = _configs.Follow(topic.Configs, source);
        if (!changes.IsEmpty)
            Append([new SetTopicConfigsRecord(topic.Id, changes)]);
        if (source.Partitions <= topic.Partitions.Length)
            return new(source.Name) { RejectedConfigs = rejected };
        var (records, results) = PartitionAddition.Decide(
            _image,
            [new NewPartitionsSpec { Topic = topic.Name, Count = source.Partitions }],
            validateOnly: false,
            _capacity,
            followsSource: true
        );
        Append(records);
        return new(source.Name) { Error = results[0].Message, RejectedConfigs = rejected };
    }

    private void Append(ImmutableArray<MetadataRecord> records)
    {
        _records.AddRange(records);
        _image = MetadataReplay.Apply(_image, records);
    }
}

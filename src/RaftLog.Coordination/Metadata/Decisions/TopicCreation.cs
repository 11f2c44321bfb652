using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>
/// Handles CreateTopics (key 19) and auto-creation, with Kafka's validation order and error messages.
/// </summary>
internal sealed class TopicCreation(
    MetadataImage image,
    ConfigLookup lookup,
    BrokerCapacity? capacity = null,
    TopicMutationCheck? mutationCheck = null
)
{
    /// <summary>
    /// Kafka's limit on the partitions one request may create. It also bounds the size of a log entry.
    /// </summary>
    public const int PartitionsPerRequestMax = 10_000;

    private readonly List<MetadataRecord> _records = [];
    private readonly List<CreateTopicResult> _results = [];
    private readonly BrokerSettings _defaults = lookup.BrokerSettings(image);
    private readonly ConfigDescriber _describer = new(lookup);

    // Includes the records generated so far, so that later topics in a request see the earlier ones.
    private MetadataImage _image = image;

    public Decision<ImmutableArray<CreateTopicResult>> Decide(ImmutableArray<NewTopic> topics, bool validateOnly)
    {
        var requested = topics.Sum(PartitionsRequested);
        var repeated = topics
            .GroupBy(static topic => topic.Name, StringComparer.Ordinal)
            .Where(static group => group.Skip(1).Any())
            .Select(static group => group.Key)
            .ToHashSet(StringComparer.Ordinal);
        foreach (var topic in topics.DistinctBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            var result =
                repeated.Contains(topic.Name)
                    ? Failed(topic, ErrorCode.InvalidRequest, MetadataErrorMessages.DuplicateTopicName)
                : requested > PartitionsPerRequestMax
                    ? Failed(topic, ErrorCode.PolicyViolation, MetadataErrorMessages.TooManyPartitions(requested))
                : Create(topic);
            _results.Add(validateOnly ? result with { TopicId = Guid.Empty } : result);
        }

        return new(validateOnly ? [] : [.. _records], [.. _results]);
    }

    /// <summary>
    /// Returns an internal topic's configured replication factor, before it is capped at the number of seed brokers.
    /// </summary>
    public static short InternalReplicationFactor(string name, BrokerSettings settings) =>
        name == TopicNames.TransactionState
            ? settings.TransactionTopicReplicationFactor
            : settings.OffsetsTopicReplicationFactor;

    /// <summary>
    /// Creates a coordinator's internal topic with the configured replication factor, capped at the number of seed
    /// brokers.
    /// </summary>
    public Decision<CreateTopicResult> DecideInternal(string name, Guid id, int seedBrokers)
    {
        Invariant.Check(TopicNames.IsInternal(name));
        var isTransactions = name == TopicNames.TransactionState;
        var segmentBytes = isTransactions ? _defaults.TransactionTopicSegmentBytes : _defaults.OffsetsTopicSegmentBytes;
        var topic = new NewTopic
        {
            Name = name,
            Id = id,
            Partitions = isTransactions ? _defaults.TransactionTopicPartitions : _defaults.OffsetsTopicPartitions,
            // The caller retries until enough brokers are registered (ADR 0008).
            ReplicationFactor = (short)Math.Min(InternalReplicationFactor(name, _defaults), Math.Max(1, seedBrokers)),
            Configs =
            [
                new(TopicConfigs.CleanupPolicy, "compact"),
                new(TopicConfigs.CompressionType, "producer"),
                new(TopicConfigs.SegmentBytes, segmentBytes.ToString(CultureInfo.InvariantCulture)),
            ],
        };
        var result = Create(name == TopicNames.Schemas ? topic with { Partitions = 1 } : topic);
        return new([.. _records], result);
    }

    private long PartitionsRequested(NewTopic topic)
    {
        if (!topic.Assignments.IsEmpty)
            return topic.Assignments.Length;
        return topic.Partitions == -1 ? _defaults.NumPartitions : Math.Max(0, topic.Partitions);
    }

    private CreateTopicResult Create(NewTopic topic)
    {
        if (topic.Name == TopicNames.ClusterMetadata)
        {
            return Failed(topic, ErrorCode.InvalidRequest, $"Creation of internal topic {topic.Name} is prohibited.");
        }

        if (TopicNames.Check(topic.Name) is { } nameError)
            return Failed(topic, ErrorCode.InvalidTopicException, nameError);
        if (_image.TryGetTopic(topic.Name, out _))
        {
            return Failed(topic, ErrorCode.TopicAlreadyExists, $"Topic '{topic.Name}' already exists.");
        }

        if (_image.FindCollision(topic.Name) is { } other)
        {
            return Failed(
                topic,
                ErrorCode.InvalidTopicException,
                $"Topic '{topic.Name}' collides with existing topic: {other}"
            );
        }

        if (CheckConfigs(topic) is { } configError)
            return Failed(topic, ErrorCode.InvalidConfig, configError);
        if (_image.CheckConfigLevels(topic.Configs.Select(static each => each.Key)) is { } levelError)
            return Failed(topic, ErrorCode.InvalidConfig, levelError);
        if (PlaceWithinCapacity(topic, out var partitions) is { } placementError)
            return placementError;
        return mutationCheck?.Invoke(topic.Name, partitions.Length) is var (error, text)
            ? Failed(topic, error, text)
            : Created(topic, partitions);
    }

    private string? CheckConfigs(NewTopic topic)
    {
        var configs = MetadataImage.NoConfigs.ToBuilder();
        var nulls = topic
            .Configs.Where(static config => config.Value is null)
            .Select(static config => config.Key)
            .ToList();
        if (nulls.Count > 0)
            return $"Null value not supported for topic configs: {string.Join(",", nulls)}";
        foreach (var (name, value) in topic.Configs)
            configs[name] = value!;
        return TopicConfigRules.Check(configs.ToImmutable(), TopicNames.IsInternal(topic.Name))
            ?? TieringConfigRules.Check(lookup, MetadataImage.NoConfigs, configs.ToImmutable());
    }

    /// <summary>A replication factor that no operator has chosen is lowered as far as the creation needs.</summary>
    private CreateTopicResult? PlaceWithinCapacity(
        NewTopic topic,
        out ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions
    )
    {
        var isChosen =
            topic is not { ReplicationFactor: -1, Assignments.IsEmpty: true }
            || !lookup.IsDefault(_image, BrokerConfigs.DefaultReplicationFactor);
        if (isChosen)
            return TryPlace(topic, out partitions);

        // A new partition needs a majority of running replicas. The controller's own majority is running, although
        // its brokers are still fenced after a restart of the whole cluster.
        var running = Math.Max(
            _image.Brokers.Values.Count(static broker => !broker.IsFenced),
            (_image.MetadataVoters.Count / 2) + 1
        );
        var factor = running > _defaults.DefaultReplicationFactor / 2 ? _defaults.DefaultReplicationFactor : (short)1;
        while (true)
        {
            var failure = TryPlace(topic with { ReplicationFactor = factor }, out partitions);
            if (failure is null || --factor == 0)
                return failure;
        }
    }

    private CreateTopicResult? TryPlace(
        NewTopic topic,
        out ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions
    ) =>
        Place(topic, out partitions)
        ?? (capacity?.TryAdd(partitions) is { } tooMany ? Failed(topic, ErrorCode.PolicyViolation, tooMany) : null);

    private CreateTopicResult? Place(NewTopic topic, out ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions)
    {
        partitions = [];
        if (!topic.Assignments.IsEmpty)
            return PlaceAsGiven(topic, out partitions);
        if (topic.ReplicationFactor is < -1 or 0)
        {
            return Failed(
                topic,
                ErrorCode.InvalidReplicationFactor,
                $"Replication factor must be larger than 0, or -1 to use the default value. It is {topic.ReplicationFactor}."
            );
        }

        if (topic.Partitions is < -1 or 0)
        {
            var text = $"Number of partitions was set to an invalid non-positive value. It is {topic.Partitions}.";
            return Failed(topic, ErrorCode.InvalidPartitions, text);
        }

        var count = topic.Partitions == -1 ? _defaults.NumPartitions : topic.Partitions;
        var factor = topic.ReplicationFactor == -1 ? _defaults.DefaultReplicationFactor : topic.ReplicationFactor;
        if (ReplicaPlacement.CheckReplicationFactor(_image, factor) is { } reason)
        {
            return Failed(topic, ErrorCode.InvalidReplicationFactor, reason);
        }

        partitions = ReplicaPlacement.Place(_image, topic.Id, 0, count, factor, capacity?.IsShortOfSpace);
        return null;
    }

    private CreateTopicResult? PlaceAsGiven(
        NewTopic topic,
        out ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions
    )
    {
        partitions = [];
        if (topic.ReplicationFactor != -1)
        {
            const string Text =
                "A manual partition assignment was specified, but replication factor was not set to -1.";
            return Failed(topic, ErrorCode.InvalidRequest, Text);
        }

        if (topic.Partitions != -1)
        {
            const string Text = "A manual partition assignment was specified, but numPartitions was not set to -1.";
            return Failed(topic, ErrorCode.InvalidRequest, Text);
        }

        var placed = new SortedDictionary<int, ImmutableArray<ReplicaIdentity>>();
        int? factor = null;
        foreach (var (partition, brokers) in topic.Assignments)
        {
            if (placed.ContainsKey(partition))
            {
                var text = $"Found multiple manual partition assignments for partition {partition}";
                return Failed(topic, ErrorCode.InvalidReplicaAssignment, text);
            }

            if (ReplicaPlacement.CheckAssignment(_image, brokers, partition, factor, out var replicas) is { } wrong)
            {
                return Failed(topic, ErrorCode.InvalidReplicaAssignment, wrong);
            }

            factor ??= replicas.Length;
            placed.Add(partition, replicas);
        }

        if (!placed.Keys.SequenceEqual(Enumerable.Range(0, placed.Count)))
        {
            const string Text = "partitions should be a consecutive 0-based integer sequence";
            return Failed(topic, ErrorCode.InvalidReplicaAssignment, Text);
        }

        partitions = [.. placed.Values];
        return null;
    }

    private CreateTopicResult Created(NewTopic topic, ImmutableArray<ImmutableArray<ReplicaIdentity>> partitions)
    {
        Invariant.Check(TopicNames.IsUsableId(topic.Id));
        partitions = new WitnessPlacement(_image, topic.Id).Complete(partitions, firstPartition: 0);
        Append(new CreateTopicRecord(topic.Name, topic.Id, TopicNames.IsInternal(topic.Name), partitions));
        if (!topic.Configs.IsEmpty)
        {
            // A config named twice keeps its last value, as in Kafka.
            var changes = topic
                .Configs.GroupBy(static config => config.Key, StringComparer.Ordinal)
                .Select(static group => new ConfigChange(group.Key, group.Last().Value));
            Append(new SetTopicConfigsRecord(topic.Id, [.. changes]));
        }

        var created = _image.TopicsById[topic.Id];
        return new CreateTopicResult
        {
            Name = topic.Name,
            TopicId = topic.Id,
            Message = created.Partitions.Any(static partition => partition.LacksWitness)
                ? MetadataErrorMessages.NoWitness(created.ReplicationFactor)
                : null,
            Partitions = partitions.Length,
            ReplicationFactor = created.ReplicationFactor,
            Configs = _describer.DescribeTopic(_image, created),
        };
    }

    private void Append(MetadataRecord record)
    {
        _records.Add(record);
        _image = MetadataReplay.Apply(_image, record);
    }

    private static CreateTopicResult Failed(NewTopic topic, ErrorCode error, string? message) =>
        new()
        {
            Name = topic.Name,
            Error = error,
            Message = message,
        };
}

using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Handles broker registration, producer id allocation, features and the format level.</summary>
public static class ClusterDecisions
{
    /// <summary>The number of producer ids allocated to a broker at a time, as in Kafka.</summary>
    public const int ProducerIdBlockSize = 1000;

    /// <summary>Above the producer ids of clusters that count from 0, as Apache Kafka does.</summary>
    private const long FirstProducerIdMin = 1_000_000_000_000;

    /// <summary>Below the ids that follow a metadata recovery, which start at the time in microseconds.</summary>
    private const long FirstProducerIdMax = 1_000_000_000_000_000;

    /// <summary>The minimum number of producer ids to skip, in case the clock is wrong: a million blocks.</summary>
    private const long ProducerIdStep = 1_000_000L * ProducerIdBlockSize;

    /// <summary>
    /// Notes that the metadata has lost its latest entries, in a rollback or a metadata recovery. Producer ids restart
    /// at the current time in microseconds, so that two recoveries from the same copy do not share ids either.
    /// </summary>
    public static ImmutableArray<MetadataRecord> RecordRecovery(MetadataImage image, Guid id, long nowMs)
    {
        var skip = new AllocateProducerIdsRecord(
            NodeId.None,
            Math.Max(image.NextProducerId + ProducerIdStep, nowMs * 1000)
        );
        return [skip, new RecoveryRecord(id), .. RecordRecoveryTime(image, image.TopicsByName.Values, nowMs)];
    }

    /// <summary>
    /// Notes the time at which topics are restored, elected or promoted, which pauses their retention (ADR 0044). A
    /// recovery of the offsets topic rewinds groups in every topic.
    /// </summary>
    internal static IEnumerable<MetadataRecord> RecordRecoveryTime(
        MetadataImage image,
        IEnumerable<TopicImage> recovered,
        long nowMs
    )
    {
        var topics = recovered.DistinctBy(static topic => topic.Id).ToList();
        var hasOffsets = topics.Exists(static topic => topic.Name == TopicNames.ConsumerOffsets);
        return from topic in hasOffsets ? image.TopicsByName.Values : topics
            where !topic.IsInternal
            select new TopicRecoveryRecord(topic.Id, nowMs);
    }

    /// <summary>Returns the bootstrap records of a new cluster; none if it is already bootstrapped.</summary>
    internal static Decision<MetadataResult> Form(
        MetadataImage image,
        ImmutableSortedSet<int> voters,
        int formatLevelMax
    )
    {
        if (image.FormatLevel > 0)
            return new([], MetadataResult.Done);
        ImmutableArray<MetadataRecord> records =
        [
            new FormatLevelRecord(formatLevelMax)
            {
                ReplicatesByDefault = voters.Count >= BrokerConfigs.ReplicatedDefaultFactor,
            },
            new FeatureLevelRecord(
                ClusterFeatures.MetadataVersion,
                ClusterFeatures.MetadataVersionLevel,
                image.FeaturesEpoch + 1
            ),
            new FeatureLevelRecord(
                ClusterFeatures.GroupVersion,
                ClusterFeatures.GroupVersionLevel,
                image.FeaturesEpoch + 2
            ),
            new FeatureLevelRecord(
                ClusterFeatures.TransactionVersion,
                ClusterFeatures.TransactionVersionLevel,
                image.FeaturesEpoch + 3
            ),
            new FeatureLevelRecord(
                ClusterFeatures.ShareVersion,
                ClusterFeatures.ShareVersionLevel,
                image.FeaturesEpoch + 4
            ),
        ];
        return new(voters.IsEmpty ? records : records.Add(new MetadataVotersRecord(voters)), MetadataResult.Done);
    }

    internal static Decision<MetadataResult> Register(MetadataImage image, BrokerImage broker)
    {
        if (broker.Id.IsNone || broker.NodeUuid == Guid.Empty)
        {
            return Reject(
                ErrorCode.InvalidRegistration,
                "A broker registration requires a non-negative node id and a data directory UUID."
            );
        }

        if (broker.FormatLevelMin > image.FormatLevel || broker.FormatLevelMax < image.FormatLevel)
        {
            return Reject(
                ErrorCode.UnsupportedVersion,
                $"Broker {broker.Id} supports format levels {broker.FormatLevelMin} to {broker.FormatLevelMax};"
                    + $" this cluster is at {image.FormatLevel}. Start it with the release that the other brokers run."
            );
        }

        if (CheckDirectory(image, broker) is { } replaced)
            return new([], replaced);

        List<MetadataRecord> records = [];
        if (image.TryGetBroker(broker.Id, out var known) && known.NodeUuid != broker.NodeUuid)
        {
            if (!known.IsFenced)
            {
                return Reject(
                    ErrorCode.DuplicateBrokerRegistration,
                    $"Another broker is registered with that broker id: {broker.Id} is live with data directory {known.NodeUuid.ToKafkaString()}."
                );
            }

            records.Add(new ReplacedDirectoryRecord(known.Id, known.NodeUuid));
        }

        if (known is null || !Same(known, broker))
            records.Add(new RegisterBrokerRecord(broker));
        if (image.RestartLeaseHolder == broker.Id)
            records.Add(new RestartLeaseRecord(NodeId.None));
        return new([.. records, .. new Reassignment(image).Readmit(broker.Identity)], MetadataResult.Done);
    }

    /// <summary>
    /// Returns the rejection of a data directory that has lost its broker id, or null. Its return would discard the
    /// replicas of its successor.
    /// </summary>
    public static MetadataResult? CheckDirectory(MetadataImage image, BrokerImage broker) =>
        image.ReplacedDirectories.ContainsKey(broker.NodeUuid)
            ? new MetadataResult(
                ErrorCode.InvalidRegistration,
                $"Broker {broker.Id} was replaced: another data directory has taken over from {broker.NodeUuid.ToKafkaString()}. Disable this broker's service, or give it an empty data directory. If the replacement was a mistake, see \"Undo a replacement\" in docs/operating/runbook.md."
            )
            : null;

    internal static Decision<MetadataResult> Fence(MetadataImage image, NodeId node, bool fenced)
    {
        if (!image.TryGetBroker(node, out var broker))
            return NotRegistered(node);
        return broker.IsFenced == fenced
            ? new([], MetadataResult.Done)
            : new([new FenceBrokerRecord(node, fenced)], MetadataResult.Done);
    }

    internal static Decision<MetadataResult> Unregister(MetadataImage image, NodeId node) =>
        image.TryGetBroker(node, out _)
            ? new(
                [new UnregisterBrokerRecord(node), .. MetadataVoting.KeepAutoJoinDisabled(image, node)],
                MetadataResult.Done
            )
            : NotRegistered(node);

    internal static Decision<MetadataResult> ConfirmDeletions(
        MetadataImage image,
        NodeId node,
        ImmutableArray<Guid> topicIds
    )
    {
        var awaited = topicIds
            .Distinct()
            .Where(id =>
                image.DeletedTopics.TryGetValue(id, out var topic) && topic.AwaitedBrokers.Contains(node.Value)
            )
            .ToImmutableArray();
        return new(awaited.IsEmpty ? [] : [new ConfirmTopicDeletionsRecord(node, awaited)], MetadataResult.Done);
    }

    /// <summary>
    /// Each cluster counts from a random id. A producer that moves here from another cluster, such as a mirror's
    /// source, keeps its id. If a local producer had the same id, their batches would count as each other's duplicates.
    /// </summary>
    internal static Decision<ProducerIdBlock> AllocateProducerIds(MetadataImage image, NodeId node, ulong random)
    {
        if (!image.TryGetBroker(node, out _))
            return new([], new(ErrorCode.BrokerIdNotRegistered, -1, 0));
        var first =
            image.NextProducerId < FirstProducerIdMin
                ? FirstProducerIdMin + (long)(random % (FirstProducerIdMax - FirstProducerIdMin))
                : image.NextProducerId;
        if (first > long.MaxValue - ProducerIdBlockSize)
            return new([], new(ErrorCode.UnknownServerError, -1, 0));
        return new(
            [new AllocateProducerIdsRecord(node, first + ProducerIdBlockSize)],
            new(ErrorCode.None, first, ProducerIdBlockSize)
        );
    }

    internal static Decision<ImmutableArray<FeatureUpdateResult>> UpdateFeatures(
        MetadataImage image,
        ImmutableArray<FeatureUpdate> updates,
        bool validateOnly
    )
    {
        var formatLevel = updates.FirstOrDefault(static update => update.Name == ClusterFeatures.FormatLevelFeature);
        var results = updates
            .Select(update => update == formatLevel ? CheckFormatLevel(image, update) : CheckFeature(update))
            .ToImmutableArray();
        // KIP-584: features are finalized together or not at all.
        if (validateOnly || results.Any(static result => result.Error != ErrorCode.None))
            return new([], results);
        var epoch = image.FeaturesEpoch;
        var records = updates
            .Where(update => update != formatLevel && image.Features.GetValueOrDefault(update.Name) != update.Level)
            .Select(update => new FeatureLevelRecord(update.Name, update.Level, ++epoch));
        return new([.. RaiseFormatLevel(image, formatLevel.Level), .. records], results);
    }

    /// <summary>Returns the record that raises the format level; none if the cluster has reached that level.</summary>
    public static ImmutableArray<MetadataRecord> RaiseFormatLevel(MetadataImage image, int level) =>
        level > image.FormatLevel ? [new FormatLevelRecord(level)] : [];

    private static FeatureUpdateResult CheckFormatLevel(MetadataImage image, FeatureUpdate update) =>
        update.Level < image.FormatLevel
            ? Invalid(update, $"the cluster is at level {image.FormatLevel}, and a format level cannot be lowered.")
        : update.Level > image.SupportedFormatLevel()
            ? Invalid(update, image.NeedsFormatLevel(update.Level, "the update"))
        : new(update.Name);

    private static FeatureUpdateResult CheckFeature(FeatureUpdate update)
    {
        foreach (var feature in ClusterFeatures.Supported)
        {
            if (feature.Name != update.Name)
                continue;
            return update.Level >= feature.LevelMin && update.Level <= feature.LevelMax
                ? new(update.Name)
                : Invalid(update, $"this cluster only supports versions {feature.LevelMin}-{feature.LevelMax}.");
        }

        return Invalid(update, "this cluster does not support the feature.");
    }

    private static FeatureUpdateResult Invalid(FeatureUpdate update, string reason) =>
        new(
            update.Name,
            ErrorCode.InvalidUpdateVersion,
            $"Invalid update version {update.Level} for feature {update.Name}: {reason}"
        );

    /// <summary>Record equality, with the endpoints compared by content.</summary>
    private static bool Same(BrokerImage a, BrokerImage b) =>
        a.Endpoints.SequenceEqual(b.Endpoints) && a with { Endpoints = b.Endpoints } == b;

    internal static Decision<MetadataResult> NotRegistered(NodeId node) =>
        Reject(ErrorCode.BrokerIdNotRegistered, $"Broker ID {node} is not currently registered");

    private static Decision<MetadataResult> Reject(ErrorCode error, string message) => new([], new(error, message));
}

using System.Collections.Immutable;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Handles broker registration, producer id allocation, features and the format level.</summary>
internal static class ClusterDecisions
{
    /// <summary>The number of producer ids allocated to a broker at a time, as in Kafka.</summary>
    public const int ProducerIdBlockSize = 1000;

    /// <summary>Returns the bootstrap records of a new cluster; none if it is already bootstrapped.</summary>
    public static Decision<MetadataResult> Form(MetadataImage image, ImmutableSortedSet<int> voters, int formatLevelMax)
    {
        if (image.FormatLevel > 0)
            return new([], MetadataResult.Done);
        ImmutableArray<MetadataRecord> records =
        [
            new FormatLevelRecord(formatLevelMax),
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
        ];
        if (formatLevelMax >= ClusterFeatures.TransactionsLevel)
            records = records.Add(
                new FeatureLevelRecord(
                    ClusterFeatures.TransactionVersion,
                    ClusterFeatures.TransactionVersionLevel,
                    image.FeaturesEpoch + 3
                )
            );
        if (formatLevelMax >= ClusterFeatures.SharesLevel)
            records = records.Add(
                new FeatureLevelRecord(
                    ClusterFeatures.ShareVersion,
                    ClusterFeatures.ShareVersionLevel,
                    image.FeaturesEpoch + 4
                )
            );
        return new(voters.IsEmpty ? records : records.Add(new MetadataVotersRecord(voters)), MetadataResult.Done);
    }

    /// <param name="image">The metadata.</param>
    /// <param name="broker">The broker to register.</param>
    /// <param name="formatLevelMax">The newest format level that the controller can run.</param>
    public static Decision<MetadataResult> Register(MetadataImage image, BrokerImage broker, int formatLevelMax)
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

        var raised = RaiseFormatLevel(image, image.Brokers.SetItem(broker.Id.Value, broker).Values, formatLevelMax);
        if (image.TryGetBroker(broker.Id, out var known))
        {
            if (known.NodeUuid != broker.NodeUuid && !known.IsFenced)
            {
                return Reject(
                    ErrorCode.DuplicateBrokerRegistration,
                    $"Another broker is registered with that broker id: {broker.Id} is live with data directory {known.NodeUuid.ToKafkaString()}."
                );
            }

            if (Same(known, broker))
                return new([], MetadataResult.Done);
            if (known.NodeUuid != broker.NodeUuid)
            {
                var readmission = new Reassignment(image).Readmit(known.Identity, broker.Identity);
                return new([new RegisterBrokerRecord(broker), .. readmission, .. raised], MetadataResult.Done);
            }
        }

        return new([new RegisterBrokerRecord(broker), .. raised], MetadataResult.Done);
    }

    public static Decision<MetadataResult> Fence(MetadataImage image, NodeId node, bool fenced)
    {
        if (!image.TryGetBroker(node, out var broker))
            return NotRegistered(node);
        return broker.IsFenced == fenced
            ? new([], MetadataResult.Done)
            : new([new FenceBrokerRecord(node, fenced)], MetadataResult.Done);
    }

    /// <param name="image">The metadata.</param>
    /// <param name="node">The broker to remove permanently.</param>
    /// <param name="formatLevelMax">The newest format level that the controller can run.</param>
    public static Decision<MetadataResult> Unregister(MetadataImage image, NodeId node, int formatLevelMax) =>
        image.TryGetBroker(node, out _)
            ? new(
                [
                    new UnregisterBrokerRecord(node),
                    .. MetadataVoting.KeepAutoJoinDisabled(image, node),
                    .. RaiseFormatLevel(image, image.Brokers.Remove(node.Value).Values, formatLevelMax),
                ],
                MetadataResult.Done
            )
            : NotRegistered(node);

    public static Decision<MetadataResult> ConfirmDeletions(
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

    public static Decision<ProducerIdBlock> AllocateProducerIds(MetadataImage image, NodeId node)
    {
        if (!image.TryGetBroker(node, out _))
            return new([], new(ErrorCode.BrokerIdNotRegistered, -1, 0));
        var first = image.NextProducerId;
        if (first > long.MaxValue - ProducerIdBlockSize)
            return new([], new(ErrorCode.UnknownServerError, -1, 0));
        return new(
            [new AllocateProducerIdsRecord(node, first + ProducerIdBlockSize)],
            new(ErrorCode.None, first, ProducerIdBlockSize)
        );
    }

    public static Decision<ImmutableArray<FeatureUpdateResult>> UpdateFeatures(
        MetadataImage image,
        ImmutableArray<FeatureUpdate> updates,
        bool validateOnly
    )
    {
        var results = updates.Select(update => CheckFeature(image, update)).ToImmutableArray();
        // KIP-584: features are finalized together or not at all.
        if (validateOnly || results.Any(static result => result.Error != ErrorCode.None))
            return new([], results);
        var epoch = image.FeaturesEpoch;
        var records = updates
            .Where(update => image.Features.GetValueOrDefault(update.Name) != update.Level)
            .Select(update => (MetadataRecord)new FeatureLevelRecord(update.Name, update.Level, ++epoch))
            .ToImmutableArray();
        return new(records, results);
    }

    /// <summary>
    /// Raises the format level, irreversibly, once every registered broker supports a higher level. This happens when
    /// the last old broker is upgraded or unregistered.
    /// </summary>
    private static ImmutableArray<MetadataRecord> RaiseFormatLevel(
        MetadataImage image,
        IEnumerable<BrokerImage> brokers,
        int formatLevelMax
    )
    {
        var level = brokers.Select(static broker => broker.FormatLevelMax).Append(formatLevelMax).Min();
        return level > image.FormatLevel ? [new FormatLevelRecord(level)] : [];
    }

    private static FeatureUpdateResult CheckFeature(MetadataImage image, FeatureUpdate update)
    {
        var (formatLevel, subject) = update.Name switch
        {
            ClusterFeatures.TransactionVersion => (ClusterFeatures.TransactionsLevel, "transactions"),
            ClusterFeatures.ShareVersion => (ClusterFeatures.SharesLevel, "share groups"),
            _ => (0, ""),
        };
        if (update.Level > 0 && image.FormatLevel < formatLevel)
        {
            var behind = image
                .Brokers.Values.Where(broker => broker.FormatLevelMax < formatLevel)
                .Select(static broker => broker.Id);
            var reason =
                $"not every broker supports {subject}. First upgrade or unregister these brokers: {string.Join(", ", behind)}";
            return new(
                update.Name,
                ErrorCode.InvalidUpdateVersion,
                $"Invalid update version {update.Level} for feature {update.Name}: {reason}."
            );
        }

        foreach (var feature in ClusterFeatures.Supported)
        {
            if (feature.Name != update.Name)
                continue;
            if (update.Level >= feature.LevelMin && update.Level <= feature.LevelMax)
                return new(update.Name);
            var range = $"this cluster only supports versions {feature.LevelMin}-{feature.LevelMax}";
            var text = $"Invalid update version {update.Level} for feature {update.Name}: {range}.";
            return new(update.Name, ErrorCode.InvalidUpdateVersion, text);
        }

        return new(
            update.Name,
            ErrorCode.InvalidUpdateVersion,
            $"Invalid update version {update.Level} for feature {update.Name}: this cluster does not support the feature."
        );
    }

    /// <summary>Record equality, with the endpoints compared by content.</summary>
    private static bool Same(BrokerImage a, BrokerImage b) =>
        a.Endpoints.SequenceEqual(b.Endpoints) && a with { Endpoints = b.Endpoints } == b;

    internal static Decision<MetadataResult> NotRegistered(NodeId node) =>
        Reject(ErrorCode.BrokerIdNotRegistered, $"Broker ID {node} is not currently registered");

    private static Decision<MetadataResult> Reject(ErrorCode error, string message) => new([], new(error, message));
}

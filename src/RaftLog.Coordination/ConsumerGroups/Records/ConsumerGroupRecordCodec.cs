using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>
/// Converts consumer group records (types 3, 5 to 8 and 16) to and from Kafka's messages. All have only version 0.
/// </summary>
internal static class ConsumerGroupRecordCodec
{
    internal static ConsumerGroupMetadataValue WireOf(StoredConsumerGroup stored) =>
        new() { Epoch = stored.Epoch, MetadataHash = stored.MetadataHash };

    internal static StoredConsumerGroup StoredOf(ConsumerGroupMetadataValue value) =>
        new(value.Epoch, value.MetadataHash);

    internal static ConsumerGroupMemberMetadataValue WireOf(ConsumerMemberMetadata stored) =>
        new()
        {
            InstanceId = stored.InstanceId,
            RackId = stored.RackId,
            ClientId = stored.ClientId,
            ClientHost = stored.ClientHost,
            SubscribedTopicNames = [.. stored.Topics],
            SubscribedTopicRegex = stored.Pattern,
            RebalanceTimeoutMs = stored.RebalanceTimeoutMs,
            ServerAssignor = stored.ServerAssignor,
            RejoinedAtMs = stored.RejoinedAtMs ?? 0,
            ClassicMemberMetadata = stored.Classic is not { } classic
                ? null
                : new ConsumerGroupMemberMetadataValue.ClassicMemberMetadataRow
                {
                    SessionTimeoutMs = classic.SessionTimeoutMs,
                    SupportedProtocols =
                    [
                        .. classic.Protocols.Select(
                            static protocol => new ConsumerGroupMemberMetadataValue.ClassicProtocol
                            {
                                Name = protocol.Name,
                                Metadata = protocol.Metadata,
                            }
                        ),
                    ],
                },
        };

    internal static ConsumerMemberMetadata StoredOf(ConsumerGroupMemberMetadataValue value) =>
        new()
        {
            InstanceId = value.InstanceId,
            RackId = value.RackId,
            ClientId = value.ClientId,
            ClientHost = value.ClientHost,
            Topics = [.. value.SubscribedTopicNames.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],

            // Kafka stores an empty string if the member has no regular expression.
            Pattern = string.IsNullOrEmpty(value.SubscribedTopicRegex) ? null : value.SubscribedTopicRegex,
            RebalanceTimeoutMs = value.RebalanceTimeoutMs,
            ServerAssignor = value.ServerAssignor,
            RejoinedAtMs = value.RejoinedAtMs == 0 ? null : value.RejoinedAtMs,
            Classic = value.ClassicMemberMetadata is not { } classic
                ? null
                : new ClassicMembership(
                    classic.SessionTimeoutMs,
                    [
                        .. classic.SupportedProtocols.Select(static protocol => new MemberProtocol(
                            protocol.Name,
                            protocol.Metadata.ToArray()
                        )),
                    ]
                ),
        };

    internal static ConsumerGroupTargetAssignmentMetadataValue WireOf(StoredTargetEpoch stored) =>
        new() { AssignmentEpoch = stored.Epoch, AssignmentTimestamp = stored.MadeAtMs };

    internal static StoredTargetEpoch StoredOf(ConsumerGroupTargetAssignmentMetadataValue value) =>
        new(value.AssignmentEpoch, value.AssignmentTimestamp);

    internal static ConsumerGroupTargetAssignmentMemberValue WireOf(PartitionSet target) =>
        new()
        {
            TopicPartitions =
            [
                .. target
                    .ByTopic()
                    .Select(static topic => new ConsumerGroupTargetAssignmentMemberValue.TopicPartition
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
            ],
        };

    internal static PartitionSet StoredOf(ConsumerGroupTargetAssignmentMemberValue value) =>
        PartitionSet.Of(
            value.TopicPartitions.SelectMany(static topic =>
                topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
            )
        );

    internal static ConsumerGroupCurrentMemberAssignmentValue WireOf(MemberAssignment stored) =>
        new()
        {
            MemberEpoch = stored.Epoch,
            PreviousMemberEpoch = stored.PreviousEpoch,
            State = (sbyte)stored.State,
            AssignedPartitions = RowsOf(stored.Assigned, stored.Since),
            PartitionsPendingRevocation = RowsOf(stored.PendingRevocation, stored.Since),
        };

    internal static MemberAssignment StoredOf(ConsumerGroupCurrentMemberAssignmentValue value) =>
        new(
            value.MemberEpoch,
            value.PreviousMemberEpoch,
            value.State switch
            {
                (sbyte)MemberState.Stable => MemberState.Stable,
                (sbyte)MemberState.UnrevokedPartitions => MemberState.UnrevokedPartitions,
                (sbyte)MemberState.UnreleasedPartitions => MemberState.UnreleasedPartitions,
                _ => MemberState.Unknown,
            },
            SetOf(value.AssignedPartitions),
            SetOf(value.PartitionsPendingRevocation)
        )
        {
            Since = PartitionEpochs.Of(
                value.AssignedPartitions.Concat(value.PartitionsPendingRevocation).SelectMany(EpochsOf)
            ),
        };

    internal static ConsumerGroupRegularExpressionValue WireOf(ResolvedPattern resolved) =>
        new()
        {
            Topics = [.. resolved.Topics],
            Version = resolved.Version,
            Timestamp = resolved.ResolvedAtMs,
        };

    internal static ResolvedPattern StoredOf(ConsumerGroupRegularExpressionValue value) =>
        new([.. value.Topics.Order(StringComparer.Ordinal)], value.Version, value.Timestamp);

    private static List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> RowsOf(
        PartitionSet partitions,
        PartitionEpochs since
    ) =>
        [
            .. partitions
                .ByTopic()
                .Select(topic => new ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions
                {
                    TopicId = topic.TopicId,
                    Partitions = topic.Partitions,
                    AssignmentEpochs = EpochsOf(topic, since),
                }),
        ];

    /// <summary>The epochs of a topic's partitions; null unless all are known.</summary>
    private static List<int>? EpochsOf(TopicPartitions topic, PartitionEpochs since)
    {
        var epochs = topic.Partitions.ConvertAll(partition =>
            since.Find(new TopicIdPartition(topic.TopicId, partition))
        );
        return epochs.Contains(null) ? null : epochs.ConvertAll(static epoch => epoch.GetValueOrDefault());
    }

    private static IEnumerable<KeyValuePair<TopicIdPartition, int>> EpochsOf(
        ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions row
    ) =>
        row.AssignmentEpochs is { } epochs && epochs.Count == row.Partitions.Count
            ? row.Partitions.Zip(epochs, (partition, epoch) =>
                KeyValuePair.Create(new TopicIdPartition(row.TopicId, partition), epoch)
            )
            : [];

    private static PartitionSet SetOf(List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> rows) =>
        PartitionSet.Of(
            rows.SelectMany(static topic =>
                topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
            )
        );
}

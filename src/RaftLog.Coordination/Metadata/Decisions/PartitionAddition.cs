using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Handles CreatePartitions (key 37). The requested count is the new total.</summary>
internal static class PartitionAddition
{
    public static Decision<ImmutableArray<CreatePartitionsResult>> Decide(
        MetadataImage image,
        ImmutableArray<NewPartitionsSpec> topics,
        bool validateOnly,
        BrokerCapacity capacity,
        TopicMutationCheck? mutationCheck = null,
        bool followsSource = false
    )
    {
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        var results = ImmutableArray.CreateBuilder<CreatePartitionsResult>(topics.Length);
        var repeated = topics
            .GroupBy(static topic => topic.Topic, StringComparer.Ordinal)
            .Where(static group => group.Skip(1).Any())
            .Select(static group => group.Key)
            .ToHashSet(StringComparer.Ordinal);
        var added = 0L;
        foreach (var growth in topics.DistinctBy(static topic => topic.Topic, StringComparer.Ordinal))
        {
            var result =
                repeated.Contains(growth.Topic)
                    ? Reject(growth, ErrorCode.InvalidRequest, MetadataErrorMessages.DuplicateTopicName)
                : !followsSource && image.TryGetTopic(growth.Topic, out var topic) && topic.IsMirrored
                    ? Reject(
                        growth,
                        ErrorCode.PolicyViolation,
                        MetadataErrorMessages.FollowsSource(topic, "partition count")
                    )
                : Check(image, growth, capacity, ref added, out var record) ?? Grow(record!);
            results.Add(result);

            CreatePartitionsResult Grow(AddPartitionsRecord record)
            {
                if (capacity.TryAdd(record.Partitions) is { } tooMany)
                    return Reject(growth, ErrorCode.PolicyViolation, tooMany);
                if (mutationCheck?.Invoke(growth.Topic, record.Partitions.Length) is var (error, text))
                    return Reject(growth, error, text);
                records.Add(
                    record with
                    {
                        Partitions = new WitnessPlacement(image, record.TopicId).Complete(
                            record.Partitions,
                            record.FirstPartition
                        ),
                    }
                );
                return new(growth.Topic);
            }
        }

        return new(validateOnly ? [] : records.ToImmutable(), results.ToImmutable());
    }

    private static CreatePartitionsResult? Check(
        MetadataImage image,
        NewPartitionsSpec growth,
        BrokerCapacity capacity,
        ref long added,
        out AddPartitionsRecord? record
    )
    {
        record = null;
        if (!image.TryGetTopic(growth.Topic, out var topic))
        {
            return Reject(growth, ErrorCode.UnknownTopicOrPartition, MetadataErrorMessages.UnknownTopicOrPartition);
        }

        if (topic.IsInternal)
        {
            // Group ids and transactional ids map to partitions by hash modulo the partition count, so the partition
            // count of a coordinator's topic must not change.
            return Reject(
                growth,
                ErrorCode.InvalidTopicException,
                $"Topic '{topic.Name}' is internal; its number of partitions is fixed."
            );
        }

        var before = topic.Partitions.Length;
        if (growth.Count == before)
            return Reject(growth, ErrorCode.InvalidPartitions, $"Topic already has {before} partition(s).");
        if (growth.Count < before)
        {
            var text =
                $"The topic {topic.Name} currently has {before} partition(s); {growth.Count} would not be an increase.";
            return Reject(growth, ErrorCode.InvalidPartitions, text);
        }

        var count = growth.Count - before;
        added += count;
        if (added > TopicCreation.PartitionsPerRequestMax)
        {
            return Reject(growth, ErrorCode.PolicyViolation, MetadataErrorMessages.TooManyPartitions(added));
        }

        return growth.Assignments is { } assignments
            ? PlaceAsGiven(image, topic, growth, assignments, count, out record)
            : Place(image, topic, growth, count, capacity, out record);
    }

    private static CreatePartitionsResult? Place(
        MetadataImage image,
        TopicImage topic,
        NewPartitionsSpec growth,
        int count,
        BrokerCapacity capacity,
        out AddPartitionsRecord? record
    )
    {
        record = null;
        var factor = ReplicationFactorOf(topic);
        if (ReplicaPlacement.CheckReplicationFactor(image, factor) is { } reason)
        {
            return Reject(growth, ErrorCode.InvalidReplicationFactor, reason);
        }

        var first = topic.Partitions.Length;
        record = new(
            topic.Id,
            first,
            ReplicaPlacement.Place(image, topic.Id, first, count, factor, capacity.IsShortOfSpace)
        );
        return null;
    }

    private static CreatePartitionsResult? PlaceAsGiven(
        MetadataImage image,
        TopicImage topic,
        NewPartitionsSpec growth,
        ImmutableArray<ImmutableArray<int>> assignments,
        int count,
        out AddPartitionsRecord? record
    )
    {
        record = null;
        if (assignments.Length != count)
        {
            var text =
                $"Attempted to add {count} additional partition(s), but only {assignments.Length} assignment(s) were specified.";
            return Reject(growth, ErrorCode.InvalidReplicaAssignment, text);
        }

        var first = topic.Partitions.Length;
        var partitions = ImmutableArray.CreateBuilder<ImmutableArray<ReplicaIdentity>>(count);
        foreach (var brokers in assignments)
        {
            var partition = first + partitions.Count;
            if (
                ReplicaPlacement.CheckAssignment(
                    image,
                    brokers,
                    partition,
                    ReplicationFactorOf(topic),
                    out var replicas
                ) is
                { } wrong
            )
            {
                return Reject(growth, ErrorCode.InvalidReplicaAssignment, wrong);
            }

            partitions.Add(replicas);
        }

        record = new(topic.Id, first, partitions.MoveToImmutable());
        return null;
    }

    /// <summary>
    /// The first partition's replication factor. During a reassignment this is the larger of the old and new factors,
    /// so that new partitions have enough replicas whether the reassignment completes or is cancelled.
    /// </summary>
    private static short ReplicationFactorOf(TopicImage topic) =>
        (short)Math.Max(topic.ReplicationFactor, topic.Partitions[0].Target.CopyCount());

    private static CreatePartitionsResult Reject(NewPartitionsSpec growth, ErrorCode error, string? message) =>
        new(growth.Topic, error, message);
}

using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// Applies partition state and reassignment records to an image. Part of <see cref="MetadataReplay"/>.
/// </summary>
internal static class PartitionReplay
{
    public static MetadataImage Apply(MetadataImage image, PartitionStatesRecord record) =>
        Change(
            image,
            record.Rows,
            static row => row.Group,
            static (partition, row) =>
            {
                var (before, after) = (partition.State, row.State);
                // Two leaders in one epoch would redirect clients back and forth indefinitely (KP-15).
                Invariant.Check(
                    after.LeaderEpoch > before.LeaderEpoch
                        || (after.LeaderEpoch == before.LeaderEpoch && after.Leader == before.Leader)
                );
                return partition with { State = after };
            }
        );

    public static MetadataImage Apply(MetadataImage image, SetTargetsRecord record) =>
        Change(
            image,
            record.Rows,
            static row => row.Group,
            static (partition, row) =>
            {
                Invariant.Check(!row.Target.IsEmpty);
                return partition with { Target = row.Target };
            }
        );

    public static MetadataImage Apply(MetadataImage image, ClearTargetsRecord record) =>
        Change(
            image,
            record.Rows,
            static row => row.Group,
            static (partition, row) =>
            {
                Invariant.Check(partition.HasTarget);
                return row.IsReached
                    ? partition with
                    {
                        Assignment = partition.Target,
                        Target = [],
                    }
                    : partition with
                    {
                        Target = [],
                    };
            }
        );

    public static MetadataImage Apply(MetadataImage image, SurvivorsRecord record) =>
        Change(
            image,
            record.Rows,
            static row => row.Group,
            static (partition, row) =>
            {
                // Each unclean election needs a higher epoch, because diverged logs with the same epoch would be
                // indistinguishable.
                Invariant.Check(partition.Survivor is null || row.Survivor.Epoch > partition.Survivor.Epoch);
                return partition with { Survivor = row.Survivor };
            }
        );

    public static MetadataImage Apply(MetadataImage image, BranchesRecord record)
    {
        foreach (var rows in record.Rows.GroupBy(static row => row.Group.TopicId))
        {
            Invariant.Check(rows.All(row => image.TryGetPartition(row.Group, out _)));
            var topic = image.TopicsById[rows.Key];
            var branches = rows.Select(static row => KeyValuePair.Create(row.Group.Partition, row.Branch));
            image = MetadataReplay.Put(image, topic with { Branches = topic.Branches.SetItems(branches) });
        }

        return image;
    }

    /// <summary>Applies changes to partitions, copying each topic's partition list only once.</summary>
    private static MetadataImage Change<TRow>(
        MetadataImage image,
        ImmutableArray<TRow> rows,
        Func<TRow, RaftGroupId> groupOf,
        Func<PartitionImage, TRow, PartitionImage> change
    )
    {
        foreach (var ofTopic in rows.GroupBy(row => groupOf(row).TopicId))
        {
            Invariant.Check(image.TopicsById.ContainsKey(ofTopic.Key));
            var topic = image.TopicsById[ofTopic.Key];
            var partitions = topic.Partitions.ToBuilder();
            foreach (var row in ofTopic)
            {
                var index = groupOf(row).Partition;
                Invariant.Check((uint)index < (uint)partitions.Count);
                partitions[index] = change(partitions[index], row);
            }

            image = MetadataReplay.Put(image, topic with { Partitions = partitions.MoveToImmutable() });
        }

        return image;
    }
}

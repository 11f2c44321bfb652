using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Fixes the manifest of each restored partition, so that all its replicas start with the same log.</summary>
/// <param name="Partitions">The partitions that have a manifest.</param>
/// <param name="BackupId">The folder that has the manifests.</param>
/// <param name="SafeMs">The time before which the output of all groups is restored, in Unix ms.</param>
internal sealed record RestorePlan(IReadOnlyList<RestorePlan.Item> Partitions, string BackupId, long SafeMs)
{
    /// <summary>
    /// The batches that rewind groups, each with its partition of the offsets topic. Null in a plan from below
    /// format level 9 (<see cref="Level8OffsetRewind"/>).
    /// </summary>
    internal IReadOnlyList<(int Partition, byte[] Batch)>? OffsetBatches { get; init; }

    internal static string NewKey(string backupId, Guid random) => $"{backupId}/restore/{random:N}.plan";

    /// <exception cref="ObjectStoreException">The plan cannot be read.</exception>
    internal static async Task<RestorePlan> ReadAsync(ObjectStoreClient store, string key)
    {
        var folder = key[..(key.LastIndexOf('/') + 1)];
        var stored = (await store.ListAsync(folder)).Find(each => folder + each.Name == key);
        if (stored == default)
            throw ObjectStoreException.Missing(key);
        return RemoteFormat.Decode(
            RemoteKind.RestorePlan,
            await store.ReadEnvelopeAsync(folder, stored),
            static reader =>
            {
                var (items, backupId) = (
                    reader.ReadList(() => Item.Read(reader)),
                    reader.ReadList(reader.ReadString)[0]
                );

                // A plan of release 0.2.0 ends here.
                if (!reader.HasMore())
                    return new RestorePlan(items, backupId, long.MaxValue);
                var starts = reader.ReadList(reader.ReadNumber);
                return new RestorePlan(
                    [.. items.Zip(starts, static (item, start) => item with { StartOffset = start })],
                    backupId,
                    reader.ReadNumber()
                )
                {
                    OffsetBatches = reader.HasMore()
                        ? reader.ReadList(() => ((int)reader.ReadNumber(), reader.ReadBlob()))
                        : null,
                };
            }
        );
    }

    /// <summary>Returns the plan from which a cluster's groups were restored, if it is still stored.</summary>
    internal static async Task<RestorePlan?> ReadOfClusterAsync(ObjectStoreClient store, MetadataImage image)
    {
        if (
            !image.TryGetTopic(TopicNames.ConsumerOffsets, out var topic)
            || image.Backup?.PlanOf(topic.Id, 0) is not { } key
        )
            return null;
        try
        {
            return await ReadAsync(store, key);
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            return null;
        }
    }

    /// <summary>Returns the rewinds that a cluster has not uploaded if it was lost soon after this restore.</summary>
    internal List<byte[]> BatchesMissingFrom(PartitionBackup offsets) =>
        Partitions.Any(item => item.Group == offsets.Group && item.EndOffset >= offsets.EndOffset.Value)
            ?
            [
                .. (OffsetBatches ?? [])
                    .Where(each => each.Partition == offsets.Group.Partition)
                    .Select(static each => each.Batch),
            ]
            : [];

    internal Task WriteAsync(ObjectStoreClient store, string key) =>
        store.PutAsync(key, RemoteFormat.Encode(RemoteKind.RestorePlan, writer =>
            {
                writer.WriteList(Partitions, item => item.Write(writer));
                writer.WriteList([BackupId], writer.Write);
                writer.WriteList(Partitions, item => writer.WriteNumbers(item.StartOffset));
                writer.WriteNumbers(SafeMs);
                if (OffsetBatches is not null)
                    writer.WriteList(OffsetBatches, each =>
                    {
                        writer.WriteNumbers(each.Partition);
                        writer.WriteBlob(each.Batch);
                    });
            }));

    /// <param name="Topic">The topic's name in the backup.</param>
    /// <param name="EndOffset">The exclusive end of the restored records.</param>
    /// <param name="Downloads">True if the replicas copy the records to their disks.</param>
    /// <param name="StartOffset">The first offset of the restored records.</param>
    internal sealed record Item(
        RaftGroupId Group,
        string Topic,
        StoredObject Manifest,
        long EndOffset,
        bool Downloads,
        long StartOffset = 0
    )
    {
        internal static Item Of(RestorePoint point, PartitionBackup backup) =>
            new(
                backup.Group,
                point.Topic.Name,
                backup.Stored,
                backup.EndOffset.Value,
                point.Downloads,
                backup.StartOffset.Value
            );

        internal static Item Read(BinaryReader reader) =>
            new(
                reader.ReadGroup(),
                reader.ReadString(),
                new StoredObject(reader.ReadString(), reader.ReadNumber()),
                reader.ReadNumber(),
                reader.ReadBoolean()
            );

        internal void Write(BinaryWriter writer)
        {
            writer.WriteGroup(Group);
            writer.Write(Topic);
            writer.Write(Manifest.Name);
            writer.WriteNumbers(Manifest.Bytes, EndOffset);
            writer.Write(Downloads);
        }
    }
}

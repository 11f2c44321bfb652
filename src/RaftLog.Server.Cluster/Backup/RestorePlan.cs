using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Fixes the manifest of each restored partition, so that all its replicas start with the same log even if the source
/// cluster is still uploading. Stored in the new cluster's folder.
/// </summary>
/// <param name="Partitions">The partitions that have a manifest.</param>
/// <param name="Sources">The source, and the backups that the source had taken over.</param>
internal sealed record RestorePlan(
    IReadOnlyDictionary<RaftGroupId, RestorePlan.Item> Partitions,
    IReadOnlyList<string> Sources
)
{
    /// <exception cref="ObjectStoreException">The plan cannot be read.</exception>
    internal static async Task<RestorePlan> ReadAsync(ObjectStoreClient store, BackupImage backup)
    {
        var stored = (await store.ListAsync(FolderOf(backup))).Find(each => each.Name == backup.Plan);
        if (stored == default)
            throw ObjectStoreException.Missing(FolderOf(backup) + backup.Plan);
        return RemoteFormat.Decode(
            RemoteKind.RestorePlan,
            await store.ReadEnvelopeAsync(FolderOf(backup), stored),
            static reader => new RestorePlan(
                reader.ReadList(() => Item.Read(reader)).ToDictionary(static item => item.Group),
                reader.ReadList(reader.ReadString)
            )
        );
    }

    internal Task WriteAsync(ObjectStoreClient store, BackupImage backup) =>
        store.PutAsync(FolderOf(backup) + backup.Plan, RemoteFormat.Encode(RemoteKind.RestorePlan, writer =>
            {
                writer.WriteList(Partitions, item => item.Value.Write(writer));
                writer.WriteList(Sources, writer.Write);
            }));

    private static string FolderOf(BackupImage backup) => $"{backup.Id}/restore/";

    /// <param name="Group">The partition.</param>
    /// <param name="Topic">The topic's name in the backup.</param>
    /// <param name="Manifest">The manifest in the source's folder.</param>
    /// <param name="EndOffset">The exclusive end of the restored records.</param>
    /// <param name="Downloads">True if the replicas copy the records to their disks.</param>
    internal sealed record Item(RaftGroupId Group, string Topic, StoredObject Manifest, long EndOffset, bool Downloads)
    {
        internal static Item Read(BinaryReader reader) =>
            new(
                new RaftGroupId(new Guid(reader.ReadBytes(16), bigEndian: true), (int)reader.ReadNumber()),
                reader.ReadString(),
                new StoredObject(reader.ReadString(), reader.ReadNumber()),
                reader.ReadNumber(),
                reader.ReadBoolean()
            );

        internal void Write(BinaryWriter writer)
        {
            writer.Write(Group.TopicId.ToByteArray(bigEndian: true));
            writer.WriteNumbers(Group.Partition);
            writer.Write(Topic);
            writer.Write(Manifest.Name);
            writer.WriteNumbers(Manifest.Bytes, EndOffset);
            writer.Write(Downloads);
        }
    }
}

using System.Buffers;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>One copy of the cluster metadata in the object store.</summary>
/// <param name="TimeMs">The time of the upload.</param>
/// <param name="Defaults">The controller's topic defaults, by config name; empty in a copy of release 0.2.0.</param>
/// <param name="Progress">The state of the uploads; null below format level 7.</param>
internal sealed record BackedUpMetadata(
    MetadataImage Image,
    long TimeMs,
    IReadOnlyDictionary<string, string> Defaults,
    BackupProgress? Progress
)
{
    /// <summary>A sentence that points to the cluster's previous folder, after a space; empty if it has none.</summary>
    internal string PreviousFolderHint =>
        Image.Backup switch
        {
            { PreviousId: { } id } => $" The cluster wrote backup {id} before: try --from {id}.",
            { RestoredFrom: { } id } => $" The cluster was restored from backup {id}: try --from {id}.",
            _ => "",
        };

    internal static BackedUpMetadata Read(byte[] bytes, long timeMs, ConfigLookup configs) =>
        RemoteFormat.Decode(RemoteKind.Metadata, bytes, reader =>
        {
            var machine = new MetadataMachine(configs);
            machine.Restore(reader.ReadBlob());
            var defaults = reader.HasMore()
                ? reader.ReadList(() => KeyValuePair.Create(reader.ReadString(), reader.ReadString()))
                : [];
            var progress = reader.HasMore() && reader.ReadBoolean() ? BackupProgress.Read(reader) : null;
            return new BackedUpMetadata(machine.Image, timeMs, defaults.ToDictionary(), progress);
        });

    internal byte[] ToBytes()
    {
        var snapshot = new ArrayBufferWriter<byte>();
        MetadataMachine.TakeSnapshot(Image, snapshot);
        return RemoteFormat.Encode(RemoteKind.Metadata, writer =>
        {
            writer.WriteBlob(snapshot.WrittenSpan);
            writer.WriteList(Defaults, each =>
            {
                writer.Write(each.Key);
                writer.Write(each.Value);
            });
            writer.Write(Progress is not null);
            Progress?.Write(writer);
        });
    }

    /// <summary>
    /// Returns a topic's configs as its cluster applied them. Unknown defaults are those of this broker.
    /// </summary>
    internal TopicSettings SettingsOf(TopicImage topic, ConfigLookup configs) =>
        TopicSettings.Resolve(config =>
            topic.Configs.GetValueOrDefault(config.Name)?.Trim()
            ?? Defaults.GetValueOrDefault(config.Name)
            ?? configs.TopicConfig(Image, topic, config).Value
        );
}

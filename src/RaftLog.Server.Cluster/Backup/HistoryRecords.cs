using System.Collections.Concurrent;
using System.Globalization;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Writes and reads the small records in which each folder of the object store describes its history. A record repeats
/// a part of the metadata, so a folder without a current record is described by its metadata. Thread-safe.
/// </summary>
internal sealed class HistoryRecords(ObjectStoreClient store, MetadataBackups metadata)
{
    private const string Suffix = ".history";
    private const string ConflictName = "conflict";
    private const int RecordsKept = 2;

    private readonly ConcurrentDictionary<string, BackupHistory> _known = [];

    internal static BackupHistory HistoryOf(string id, MetadataImage image, long timeMs) =>
        new(id)
        {
            TimeMs = timeMs,
            PreviousId = image.Backup?.PreviousId,
            StartedMs = image.Backup?.StartedMs ?? 0,
            Sources = image.Backup?.Sources ?? [],
            TakenOver = [.. image.Backup?.TakenOver ?? []],
            Topics = image.TopicsByName.Values.ToDictionary(
                static topic => topic.Id,
                static topic => topic.Partitions.Length
            ),
            UserTopics = image.TopicsById.Values.Count(static topic => !topic.IsInternal),
            TopicOrigins = [.. image.Backup?.TopicOrigins ?? []],
        };

    /// <summary>
    /// Lists the revisions in a folder. A reported conflict counts as a revision that no history has.
    /// </summary>
    internal async Task<List<BackupRevision>> ListRevisionsAsync(string id) =>
        [
            .. from stored in await store.ListAsync(FolderOf(id))
            let revision = stored.Name == ConflictName ? new(long.MaxValue, Guid.Empty) : Parse(stored)?.Revision
            where revision is not null
            select revision.Value,
        ];

    internal Task WriteConflictAsync(string id) => store.PutAsync(FolderOf(id) + ConflictName, new byte[1]);

    internal Task WriteAsync(BackupRevision revision, BackupHistory history) =>
        store.PutAsync(
            $"{FolderOf(history.Id)}{revision.Number:D20}-{revision.Token:N}-{history.TimeMs:D15}{Suffix}",
            RemoteFormat.Encode(RemoteKind.History, writer =>
            {
                writer.Write(history.PreviousId ?? "");
                writer.WriteNumbers(history.StartedMs, history.UserTopics);
                writer.WriteList(history.Sources, writer.Write);
                writer.WriteList(history.TakenOver, writer.Write);
                writer.WriteList(history.Topics, each =>
                {
                    writer.WriteId(each.Key);
                    writer.WriteNumbers(each.Value);
                });
                writer.WriteList(history.TopicOrigins, each =>
                {
                    writer.WriteId(each.Topic);
                    writer.WriteId(each.Origin);
                });
            })
        );

    /// <summary>Reads the history of every folder that has metadata, except one.</summary>
    internal async Task<IReadOnlyList<BackupHistory>> ReadAllAsync(string? exceptId)
    {
        List<string> ids =
        [
            .. from child in await store.ListAsync("")
            where child.IsFolder
            let id = child.Name[..^1]
            where MetadataBackups.IsId(id) && id != exceptId
            select id,
        ];
        return [.. (await Concurrently.SelectAsync(ids, TryReadAsync)).OfType<BackupHistory>()];
    }

    internal async Task DeleteOldAsync(string id)
    {
        foreach (var stored in (await ListAsync(id)).SkipLast(RecordsKept))
            await store.DeleteAsync(FolderOf(id) + stored.Name);
    }

    private static string FolderOf(string id) => $"{id}/history/";

    private static (BackupRevision Revision, long TimeMs)? Parse(StoredObject stored) =>
        stored.Name.EndsWith(Suffix, StringComparison.Ordinal)
        && stored.Name[..^Suffix.Length].Split('-') is [var first, var second, var third]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && Guid.TryParseExact(second, "N", out var token)
        && long.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs)
            ? (new BackupRevision(number, token), timeMs)
            : null;

    private static BackupHistory Decode(string id, long timeMs, byte[] bytes) =>
        RemoteFormat.Decode(RemoteKind.History, bytes, reader => new BackupHistory(id)
        {
            TimeMs = timeMs,
            PreviousId = reader.ReadString() is { Length: > 0 } previous ? previous : null,
            StartedMs = reader.ReadNumber(),
            UserTopics = (int)reader.ReadNumber(),
            Sources = [.. reader.ReadList(reader.ReadString)],
            TakenOver = [.. reader.ReadList(reader.ReadString)],
            Topics = reader.ReadList(() => (reader.ReadId(), (int)reader.ReadNumber())).ToDictionary(),
            TopicOrigins = [.. reader.ReadList(() => (reader.ReadId(), reader.ReadId()))],
        });

    private async Task<List<StoredObject>> ListAsync(string id) =>
        (await store.ListAsync(FolderOf(id))).FindAll(static stored => Parse(stored) is not null);

    /// <summary>A folder that cannot be read stops deletions, but not this cluster's uploads.</summary>
    private async Task<BackupHistory?> TryReadAsync(string id)
    {
        try
        {
            var (timeMs, records) = (await metadata.FindTimeAsync(id), await ListAsync(id));
            var recordMs = records is [.., var last] ? Parse(last)?.TimeMs : null;
            if ((timeMs ?? recordMs) is not { } newestMs)
                return null;
            if (_known.TryGetValue(id, out var known) && known.TimeMs == newestMs)
                return known;
            return _known[id] =
                recordMs >= newestMs && await store.ReadNewestAsync(FolderOf(id), records[^1..], []) is var (_, bytes)
                    ? Decode(id, newestMs, bytes)
                    : await ReadFromMetadataAsync(id, newestMs);
        }
        catch (Exception e)
            when (e is ObjectStoreException or BackupException or InvalidDataException or MetadataFormatException)
        {
            return new BackupHistory(id) { TimeMs = metadata.NowMs, Problem = e.Message };
        }
    }

    /// <summary>
    /// Below format level 7, the metadata names the backup of a restore, but not that backup's sources.
    /// </summary>
    private async Task<BackupHistory> ReadFromMetadataAsync(string id, long timeMs)
    {
        var image = (await metadata.ReadAsync(id, [])).Image;
        var history = HistoryOf(id, image, timeMs);
        return
            image.Backup is { Revision.Number: 0, RestoredFrom: { } source } && await TryReadAsync(source) is { } parent
            ? history with
            {
                Sources = history.Sources.Union(parent.Sources),
            }
            : history;
    }
}

using System.Buffers;
using System.Globalization;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Writes, lists and reads the copies of the cluster metadata in the object store.</summary>
internal sealed class MetadataBackups(ObjectStoreClient store, ConfigLookup configs, TimeProvider time)
{
    private const string Suffix = ".metadata";

    /// <summary>The number of copies that are always kept, in case the newest is corrupt.</summary>
    private const int CopiesKept = 2;

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Lists the backups in the store, each with the time of its newest metadata, newest first.</summary>
    internal async Task<List<(string Id, long TimeMs)>> ListAsync()
    {
        List<(string Id, long TimeMs)> backups = [];
        foreach (
            var id in (await store.ListAsync(""))
                .Where(static child => child.IsFolder)
                .Select(static child => child.Name[..^1])
                .Where(IsId)
        )
        {
            if (await FindTimeAsync(id) is { } timeMs)
                backups.Add((id, timeMs));
        }

        return [.. backups.OrderByDescending(static backup => backup.TimeMs)];
    }

    /// <summary>
    /// Returns the time at which a backup's cluster last uploaded its metadata; null if there is none.
    /// </summary>
    internal async Task<long?> FindTimeAsync(string id) => (await store.ListAsync(FolderOf(id))).Max(TimeOf);

    /// <summary>
    /// Uploads an image under a name that sorts after those of earlier controllers and earlier images.
    /// </summary>
    internal Task WriteAsync(string id, Term term, LogIndex index, MetadataImage image)
    {
        var snapshot = new ArrayBufferWriter<byte>();
        MetadataMachine.TakeSnapshot(image, snapshot);
        return store.PutAsync(
            $"{FolderOf(id)}{term.Value:D10}-{index.Value:D20}-{NowMs:D15}-{Guid.NewGuid():N}{Suffix}",
            RemoteFormat.Encode(RemoteKind.Metadata, writer => writer.WriteBlob(snapshot.WrittenSpan))
        );
    }

    /// <summary>Reads the newest intact copy. <paramref name="problems"/> receives the corrupt copies.</summary>
    /// <exception cref="BackupException">There is no such backup.</exception>
    internal async Task<(MetadataImage Image, long TimeMs)> ReadAsync(string id, ICollection<string> problems)
    {
        var copies = IsId(id)
            ? (await store.ListAsync(FolderOf(id))).FindAll(static copy => TimeOf(copy) is not null)
            : [];
        if (await store.ReadNewestAsync(FolderOf(id), copies, problems) is not var (stored, bytes))
            throw new BackupException(
                ErrorCode.ResourceNotFound,
                copies.Count > 0
                    ? $"All metadata of backup '{id}' is corrupt."
                    : $"The object store has no backup '{id}'. To list the backups: raftlog cluster backups"
            );
        var machine = new MetadataMachine(configs);
        machine.Restore(RemoteFormat.Decode(RemoteKind.Metadata, bytes, RemoteFormat.ReadBlob));
        return (machine.Image, TimeOf(stored).GetValueOrDefault());
    }

    /// <summary>Deletes the copies that are older than <paramref name="age"/>, optionally except the newest.</summary>
    internal async Task DeleteOldAsync(string id, TimeSpan age, bool keepsNewest)
    {
        var copies = (await store.ListAsync(FolderOf(id))).Where(static copy => TimeOf(copy) is not null);
        foreach (
            var copy in copies
                .SkipLast(keepsNewest ? CopiesKept : 0)
                .Where(copy => NowMs - TimeOf(copy) > age.TotalMilliseconds)
        )
            await store.DeleteAsync(FolderOf(id) + copy.Name);
    }

    private static string FolderOf(string id) => $"{id}/metadata/";

    /// <summary>True if the text can be a backup id, and so is safe in a key.</summary>
    internal static bool IsId(string text) =>
        text is [not '.', ..] and { Length: <= 100 }
        && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static long? TimeOf(StoredObject copy) =>
        copy.Name.EndsWith(Suffix, StringComparison.Ordinal)
        && copy.Name.Split('-') is [_, _, var text, _]
        && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs)
            ? timeMs
            : null;
}

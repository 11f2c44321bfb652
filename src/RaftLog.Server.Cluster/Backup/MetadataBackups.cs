using System.Globalization;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Writes, lists, reads and deletes the copies of the cluster metadata in the object store.</summary>
internal sealed class MetadataBackups(ObjectStoreClient store, ConfigLookup configs, TimeProvider time)
{
    private const string Suffix = ".metadata";

    /// <summary>The number of copies that are always kept, in case the newest is corrupt.</summary>
    private const int CopiesKept = 2;

    /// <summary>The copies that <see cref="DeleteOldAsync"/> keeps, and need not download again.</summary>
    private readonly HashSet<string> _needed = new(StringComparer.Ordinal);

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True if the text can be a backup id, and so is safe in a key.</summary>
    internal static bool IsId(string text) =>
        text is [not '.', ..] and { Length: <= 100 }
        && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>
    /// Returns the time at which a backup's cluster last uploaded its metadata; null if there is none.
    /// </summary>
    internal async Task<long?> FindTimeAsync(string id) => (await ListAsync(id)).Max(TimeOf);

    /// <summary>Returns the name of a copy from a later position in the metadata log; null if there is none.</summary>
    internal async Task<string?> FindLaterAsync(string id, Term term, LogIndex index) =>
        await ListAsync(id) is [.., var last]
        && PositionOf(term, index) is var position
        && string.CompareOrdinal(last.Name, 0, position, 0, position.Length) > 0
            ? FolderOf(id) + last.Name
            : null;

    /// <summary>Uploads a copy under a name that sorts after those of earlier controllers and earlier images.</summary>
    internal async Task WriteAsync(
        string id,
        Term term,
        LogIndex index,
        Guid random,
        BackedUpMetadata copy,
        bool readsBack = false
    )
    {
        var key = $"{FolderOf(id)}{PositionOf(term, index)}-{copy.TimeMs:D15}-{random:N}{Suffix}";
        var content = copy.ToBytes();
        await store.PutAsync(key, content);
        if (readsBack)
            await store.ReadBackAsync(key, 0, content);
    }

    /// <summary>Reads the newest intact copy. <paramref name="problems"/> receives the corrupt copies.</summary>
    /// <exception cref="BackupException">There is no such backup.</exception>
    internal async Task<BackedUpMetadata> ReadAsync(string id, ICollection<string> problems) =>
        await ReadAllAsync(id, problems).FirstOrDefaultAsync()
        ?? throw new BackupException(
            ErrorCode.ResourceNotFound,
            problems.Count > 0
                ? $"All metadata of backup '{id}' is corrupt."
                : $"The object store has no metadata of backup '{id}'. To list the backups: raftlog cluster backups"
        );

    /// <summary>Reads the intact copies, newest first.</summary>
    internal async IAsyncEnumerable<BackedUpMetadata> ReadAllAsync(string id, ICollection<string> problems)
    {
        foreach (var stored in Enumerable.Reverse(IsId(id) ? await ListAsync(id) : []))
        {
            if (await TryReadAsync(id, stored, problems) is { } copy)
                yield return copy;
        }
    }

    /// <summary>
    /// Deletes the copies that are older than <paramref name="delay"/>. Those that a restore of an earlier state needs
    /// stay for <paramref name="longDelay"/>: the last copy that has a deleted topic, and both copies around a change
    /// of a topic's configs.
    /// </summary>
    internal async Task DeleteOldAsync(string id, TimeSpan delay, TimeSpan longDelay)
    {
        var copies = await ListAsync(id);
        var (expired, old) = (CountOlderThan(longDelay), CountOlderThan(delay));
        foreach (var copy in copies[..Math.Min(expired, old)])
            await store.DeleteAsync(FolderOf(id) + copy.Name);
        _needed.IntersectWith(copies.Select(static copy => copy.Name));
        Dictionary<int, MetadataImage?> images = new() { [expired - 1] = MetadataImage.Empty };
        for (var index = expired; index < old; images.Remove(index++ - 1))
        {
            // An unreadable copy is null. It may be needed, and so may its neighbours.
            if (
                _needed.Contains(copies[index].Name)
                || await ReadImageAsync(index - 1) is not { } earlier
                || await ReadImageAsync(index) is not { } current
                || await ReadImageAsync(index + 1) is not { } later
            )
                continue;
            if (IsRedundant(earlier, current, later))
                await store.DeleteAsync(FolderOf(id) + copies[index].Name);
            else
                _needed.Add(copies[index].Name);
        }

        int CountOlderThan(TimeSpan age) =>
            copies.SkipLast(CopiesKept).TakeWhile(copy => NowMs - TimeOf(copy) > age.TotalMilliseconds).Count();

        async Task<MetadataImage?> ReadImageAsync(int index) =>
            images.TryGetValue(index, out var image)
                ? image
                : images[index] = (await TryReadAsync(id, copies[index], []))?.Image;
    }

    private static bool IsRedundant(MetadataImage earlier, MetadataImage copy, MetadataImage later) =>
        copy.TopicsById.Values.All(topic =>
            later.TryGetTopic(topic.Id, out var next)
            && next.Configs.SequenceEqual(topic.Configs)
            && (!earlier.TryGetTopic(topic.Id, out var previous) || previous.Configs.SequenceEqual(topic.Configs))
        );

    private static string FolderOf(string id) => $"{id}/metadata/";

    private static string PositionOf(Term term, LogIndex index) => $"{term.Value:D10}-{index.Value:D20}";

    private static long? TimeOf(StoredObject copy) =>
        copy.Name.EndsWith(Suffix, StringComparison.Ordinal)
        && copy.Name.Split('-') is [_, _, var text, _]
        && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs)
            ? timeMs
            : null;

    private async Task<List<StoredObject>> ListAsync(string id) =>
        (await store.ListAsync(FolderOf(id))).FindAll(static copy => TimeOf(copy) is not null);

    private async Task<BackedUpMetadata?> TryReadAsync(string id, StoredObject stored, ICollection<string> problems) =>
        await store.ReadNewestAsync(FolderOf(id), [stored], problems) is var (_, bytes)
            ? BackedUpMetadata.Read(bytes, TimeOf(stored).GetValueOrDefault(), configs)
            : null;
}

using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Compares a catalog with the listings of a partition's folders.</summary>
internal sealed class ObjectInventory(RemoteStorage storage, RaftGroupId group)
{
    private readonly RemoteObjects _objects = new(storage, group, usesCache: false);
    private readonly Dictionary<string, List<StoredObject>> _listings = [];
    private readonly Dictionary<string, long> _unreferenced = [];

    /// <summary>
    /// The rows whose object is absent or has another size, and the pages that are corrupt, in order.
    /// </summary>
    internal List<RemoteObject> Missing { get; } = [];

    /// <summary>Lists the partition's folder in one backup, once.</summary>
    internal async Task<List<StoredObject>> ListAsync(string backupId)
    {
        if (_listings.TryGetValue(backupId, out var listing))
            return listing;
        var folder = RemoteKeys.Folder(backupId, group);
        listing = _listings[backupId] = await storage.Client.ListAsync(folder);
        foreach (var stored in listing)
            _unreferenced[folder + stored.Name] = stored.Bytes;
        return listing;
    }

    /// <summary>Looks up the rows, and the rows in their pages.</summary>
    internal async Task CheckAsync(IEnumerable<RemoteObject> rows)
    {
        foreach (var row in rows)
        {
            await ListAsync(row.Owner);
            try
            {
                if (!_unreferenced.Remove(row.KeyIn(group), out var bytes) || bytes != row.StoredBytes)
                    Missing.Add(row);
                else if (row.IsPage)
                    await CheckAsync(await _objects.ReadPageAsync(row));
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                Missing.Add(row);
            }
        }
    }

    /// <summary>
    /// Returns the keys in one backup that no checked row refers to. Objects of a term after <paramref name="term"/>
    /// are left out, because they may belong to a later leader.
    /// </summary>
    internal async Task<IEnumerable<string>> ListUnreferencedAsync(string backupId, Term term)
    {
        // An unreadable page may refer to any object.
        if (Missing.Exists(static row => row.IsPage))
            return [];
        var folder = RemoteKeys.Folder(backupId, group);
        return from stored in await ListAsync(backupId)
            let key = folder + stored.Name
            where RemoteKeys.TermOf(stored.Name) <= term && _unreferenced.ContainsKey(key)
            select key;
    }

    /// <summary>Describes <see cref="Missing"/> in a sentence; null if it is empty.</summary>
    internal string? DescribeMissing() =>
        Missing is [var first, ..]
            ? $"{(Missing.Count == 1 ? "1 object is" : $"{Missing.Count} objects are")} missing between offsets {first.Start.Offset} and {Missing[^1].End.Offset - 1}, starting with {first.KeyIn(group)}."
            : null;
}

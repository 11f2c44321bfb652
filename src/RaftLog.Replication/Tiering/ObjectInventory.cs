using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Compares catalog rows with the object store. Lists each folder, and reads each object, once.</summary>
internal sealed class ObjectInventory(RemoteStorage storage, RaftGroupId group)
{
    private readonly RemoteObjects _objects = new(storage, group, usesCache: false);
    private readonly Dictionary<string, List<StoredObject>> _listings = [];
    private readonly Dictionary<string, long> _sizes = [];
    private readonly Dictionary<string, bool> _isIntact = [];

    /// <summary>The keys of all rows that were looked up.</summary>
    internal HashSet<string> Listed { get; } = [];

    /// <summary>The backups and topic ids in whose folders those rows are.</summary>
    internal HashSet<(string BackupId, Guid Topic)> Origins { get; } = [];

    /// <summary>True if a page could not be read, so that <see cref="Listed"/> is incomplete.</summary>
    internal bool LacksPage { get; private set; }

    internal async Task<List<StoredObject>> ListAsync(string folder)
    {
        if (_listings.TryGetValue(folder, out var listing))
            return listing;
        listing = _listings[folder] = await storage.Client.ListAsync(folder);
        foreach (var stored in listing)
            _sizes[folder + stored.Name] = stored.Bytes;
        return listing;
    }

    /// <summary>Looks up the rows, and the rows in their pages. Returns the lost ones, in order.</summary>
    /// <param name="rows">The rows of a catalog.</param>
    /// <param name="reads">Selects the data objects whose checksums are verified too.</param>
    internal async Task<List<LostObject>> FindLostAsync(IEnumerable<RemoteObject> rows, Func<RemoteObject, bool> reads)
    {
        List<LostObject> lost = [];
        foreach (var row in rows)
        {
            var key = row.KeyIn(group);
            Listed.Add(key);
            Origins.Add((row.Owner, row.GroupIn(group).TopicId));
            await ListAsync(row.FolderIn(group));
            var exists = _sizes.TryGetValue(key, out var bytes);
            if (!exists || bytes != row.StoredBytes || !await CheckAsync(row, key))
            {
                lost.Add(new LostObject(row, key, IsCorrupt: exists));
                LacksPage |= row.IsPage;
            }
        }

        return lost;

        async Task<bool> CheckAsync(RemoteObject row, string key)
        {
            if (_isIntact.TryGetValue(key, out var isIntact))
                return isIntact;
            try
            {
                if (row.IsPage)
                {
                    lost.AddRange(await FindLostAsync(await _objects.ReadPageAsync(row), reads));
                }
                else if (reads(row))
                {
                    await _objects.VerifyAsync(row);
                    _isIntact[key] = true;
                }

                return true;
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                return _isIntact[key] = false;
            }
        }
    }
}

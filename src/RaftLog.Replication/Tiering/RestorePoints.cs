using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>The manifests of one partition in one backup. Reads only the object store. Not thread-safe.</summary>
public sealed class RestorePoints(RemoteStorage storage, string backupId, RaftGroupId group)
{
    private readonly string _folder = RemoteKeys.Folder(backupId, group);
    private ObjectInventory _inventory = new(storage, group);
    private bool _isListedAgain;

    /// <summary>The backups and topic ids in whose folders the checked manifests list objects.</summary>
    public IReadOnlySet<(string BackupId, Guid Topic)> Origins => _inventory.Origins;

    /// <summary>True if a checked manifest lists the key.</summary>
    public bool IsListed(string key) => _inventory.Listed.Contains(key);

    /// <summary>Reads the intact manifests, newest first, without checking their objects.</summary>
    /// <param name="problems">Receives a sentence for each corrupt manifest.</param>
    public async IAsyncEnumerable<PartitionBackup> ReadAsync(ICollection<string> problems)
    {
        var listing = await _inventory.ListAsync(_folder);
        foreach (var stored in listing.Where(static each => RemoteKeys.IsManifest(each.Name)).Reverse())
        {
            PartitionBackup backup;
            try
            {
                backup = await PartitionBackup.ReadAsync(storage, backupId, group, stored);
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                problems.Add(e.Message);
                continue;
            }

            yield return backup;
        }
    }

    /// <summary>Returns the newest intact manifest up to a time in Unix ms; null if there is none.</summary>
    public ValueTask<PartitionBackup?> FindAtAsync(long timeMs) =>
        ReadAsync([]).FirstOrDefaultAsync(each => each.TimeMs <= timeMs);

    /// <summary>Returns a manifest together with its missing and corrupt objects.</summary>
    /// <param name="backup">A result of <see cref="ReadAsync"/>.</param>
    /// <param name="reads">Returns true if the next object's checksums are to be verified too.</param>
    public async Task<PartitionBackup> CheckAsync(PartitionBackup backup, Func<bool> reads)
    {
        var lost = await _inventory.FindLostAsync(backup.Manifest.Catalog.Rows, _ => reads());
        if (_isListedAgain || lost.TrueForAll(static each => each.IsCorrupt))
            return backup with { Lost = lost };

        // A listing during an upload may have a manifest, but not its objects.
        (_inventory, _isListedAgain) = (new ObjectInventory(storage, group), true);
        return await CheckAsync(backup, reads);
    }

    /// <summary>True if an object is missing that an earlier <see cref="CheckAsync"/> has found.</summary>
    public async Task<bool> HasLostMoreAsync(PartitionBackup checkedBefore) =>
        (await CheckAsync(checkedBefore, static () => false))
            .Lost.ExceptBy(checkedBefore.Lost.Select(static each => each.Key), static each => each.Key)
            .Any();

    /// <summary>Finds the newest intact manifest, and checks that its objects exist; null if there is none.</summary>
    /// <param name="problems">Receives a sentence for each newer manifest that is corrupt.</param>
    public async Task<PartitionBackup?> FindAsync(ICollection<string> problems) =>
        await ReadAsync(problems).FirstOrDefaultAsync() is { } newest
            ? await CheckAsync(newest, static () => false)
            : null;

    /// <summary>
    /// Finds out which objects the partition needs. They are unknown if its newest manifest or a page is lost.
    /// </summary>
    public async Task<(PartitionBackup? Newest, bool IsUnknown)> ReadNewestAsync()
    {
        List<string> problems = [];
        var newest = await FindAsync(problems);
        return (newest, problems.Count > 0 || _inventory.LacksPage);
    }
}

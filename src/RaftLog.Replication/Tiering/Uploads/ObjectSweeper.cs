using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Deletes the objects of a partition that neither its catalog nor another history lists. This is the only code that
/// deletes objects of an existing topic.
/// </summary>
/// <remarks>
/// An object is deleted by the second sweep that finds it unlisted, and only if a manifest without it has existed for
/// <see cref="RemoteStorageOptions.DeleteDelay"/>. That is safe even for a deposed leader. An object of the leader's
/// term or an earlier term that the committed catalog lacks can never be listed later. If the log has lost
/// committed records, the earlier terms' objects stay (<see cref="LostRecordSearch"/>).
/// </remarks>
internal sealed class ObjectSweeper(LeaderTerm leader, CatalogEditor editor)
{
    private const int DeletesPerCycle = 64;
    private const int PageBytesMax = 1 << 20;

    private readonly Queue<(string Key, BackupHistories Histories)> _deletable = new();
    private HashSet<string> _unlisted = [];
    private long? _sweptAt;
    private Term? _keptTerm;
    private bool _awaitsManifest;
    private bool _mayHaveGarbage;

    internal bool HasDeletes => _deletable.Count > 0;

    /// <summary>True if the next sweep may find objects unlisted for the second time.</summary>
    internal bool MayDelete => _unlisted.Count > 0;

    internal bool IsDue =>
        _sweptAt is not { } sweptAt
        || leader.Storage.Time.GetElapsedTime(sweptAt)
            >= (_mayHaveGarbage ? leader.Options.DeleteDelay : leader.Options.LongDelay);

    /// <summary>Reports that objects were written or replaced.</summary>
    internal void ExpectGarbage() => _mayHaveGarbage = true;

    /// <summary>
    /// Reports a failure, which may have left an object. The due objects wait for the next sweep, because another
    /// history may list them by the end of an outage.
    /// </summary>
    internal void CycleFailed()
    {
        _mayHaveGarbage = true;
        _deletable.Clear();
    }

    /// <summary>Reports that the newest manifest lists exactly the catalog's objects.</summary>
    internal void ManifestIsCurrent()
    {
        if (_awaitsManifest)
            (_awaitsManifest, _sweptAt) = (false, leader.Storage.Time.GetTimestamp());
    }

    /// <summary>Finds the objects to delete.</summary>
    /// <param name="inventory">The inventory of the catalog.</param>
    /// <param name="histories">The histories in the store.</param>
    /// <param name="manifestKey">The leader's newest manifest; null if the store lacks it.</param>
    /// <param name="lacksObjects">True if some of the catalog's objects are lost.</param>
    internal async Task SweepAsync(
        ObjectInventory inventory,
        BackupHistories histories,
        string? manifestKey,
        bool lacksObjects
    )
    {
        // An unreadable page may list any object.
        List<string> unlisted = [];
        foreach (var backupId in inventory.LacksPage ? [] : histories.SweptFolders)
        {
            // Objects of a later term may belong to a later leader. A retired folder has the terms of another history.
            var folder = RemoteKeys.Folder(backupId, leader.Partition.Id);
            var candidates =
                from stored in await inventory.ListAsync(folder)
                let key = folder + stored.Name
                where
                    RemoteKeys.TermOf(stored.Name) is { } term
                    && (term <= leader.Term || backupId != leader.BackupId)
                    && key != manifestKey
                    && !inventory.Listed.Contains(key)
                select stored;
            var keepsPages =
                !leader.Settings.DeletesObjects && inventory.Origins.Contains((backupId, leader.Partition.Id.TopicId));
            List<string> keys = [];
            foreach (var stored in candidates)
            {
                if (!keepsPages || !await IsExpiringPageAsync(folder, stored))
                    keys.Add(folder + stored.Name);
            }

            unlisted.AddRange(
                await HeldObjects.ExceptHeldAsync(leader.Storage, histories, backupId, leader.Partition.Id, keys)
            );
        }

        if (!leader.Settings.DeletesObjects)
            await KeepLostRecordsAsync(inventory, unlisted, lacksObjects);

        _deletable.Clear();
        if (!_awaitsManifest && (manifestKey is not null || leader.Settings.DeletesObjects))
            unlisted.FindAll(_unlisted.Contains).ForEach(key => _deletable.Enqueue((key, histories)));

        // The first sweep is always repeated, because a request of the previous leader may still arrive.
        _mayHaveGarbage = _sweptAt is null || unlisted.Count > 0 || lacksObjects;
        (_unlisted, _awaitsManifest, _sweptAt) = ([.. unlisted], true, leader.Storage.Time.GetTimestamp());
    }

    /// <summary>Deletes some of the due objects. After a failure, a later sweep finds the object again.</summary>
    internal async Task DeleteSomeAsync()
    {
        for (var i = 0; i < DeletesPerCycle && _deletable.TryDequeue(out var due); i++)
        {
            if (!await HeldObjects.TryDeleteAsync(leader.Storage, due.Histories, due.Key))
                _deletable.Clear();
        }
    }

    /// <summary>
    /// Retention replaces a page by its rows when it reaches the first one. A rollback brings back a catalog that finds
    /// those rows only through the page, so the page stays until the last row has expired.
    /// </summary>
    private async Task<bool> IsExpiringPageAsync(string folder, StoredObject stored)
    {
        if (
            !stored.Name.EndsWith(RemoteKeys.PageSuffix, StringComparison.Ordinal)
            || RemoteKeys.NumberOf(stored.Name) > leader.LogStart.Value
            || stored.Bytes is 0 or > PageBytesMax
        )
            return false;
        try
        {
            var page = new byte[stored.Bytes];
            await leader.Storage.Client.ReadAsync(folder + stored.Name, 0, page, RemoteFormat.IsIntact);
            return RemoteObject.RowsOf(page)[^1].End.Offset > leader.LogStart;
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            return false;
        }
    }

    /// <summary>
    /// Keeps whole terms, because a restore of lost records also needs their manifest and all that it lists.
    /// </summary>
    private async Task KeepLostRecordsAsync(ObjectInventory inventory, List<string> unlisted, bool lacksObjects)
    {
        var (folder, keys) = (leader.Folder, unlisted.ToHashSet());
        var own = (await inventory.ListAsync(folder)).Where(each => keys.Contains(folder + each.Name));
        var last = await new LostRecordSearch(leader, editor.Current).FindLastTermAsync(own, lacksObjects);
        var count = unlisted.RemoveAll(key => RemoteKeys.TermOf(Path.GetFileName(key)) <= last);
        if (last is { } term && term != _keptTerm)
            TieringLog.UnlistedObjectsKept(leader.Storage.Logger, leader.Partition.Name, count, term, folder);
        _keptTerm = last;
    }
}

using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Partitions.Remote;

/// <summary>
/// Compares a partition's folder with its catalog. Uploads missing objects again, and deletes the objects that the
/// catalog does not list. This is the only code that deletes objects of an existing topic.
/// </summary>
/// <remarks>
/// An object is deleted by the second sweep that finds it unlisted, and only if a manifest without it has existed for
/// <see cref="RemoteStorageOptions.DeleteDelay"/>. That is safe even for a deposed leader. An object of the leader's
/// term or an earlier term that the committed catalog lacks can never be listed later. If the log has lost
/// committed records, the earlier terms' objects stay (<see cref="LostRecordSearch"/>).
/// </remarks>
internal sealed class ObjectSweeper(LeaderTerm leader, CatalogEditor editor, ObjectUploader uploader)
{
    private const int DeletesPerCycle = 64;

    private readonly Queue<string> _deletable = new();
    private HashSet<string> _unlisted = [];
    private long? _sweptAt;
    private Term? _keptTerm;
    private bool _awaitsManifest;
    private bool _mayHaveGarbage;

    /// <summary>A sentence about the missing objects that could not be replaced; null if there are none.</summary>
    internal string? Loss { get; private set; }

    internal bool HasDeletes => _deletable.Count > 0;

    internal bool IsDue =>
        _sweptAt is not { } sweptAt
        || leader.Services.Time.GetElapsedTime(sweptAt)
            >= (_mayHaveGarbage ? leader.Options.DeleteDelay : leader.Options.LongDelay);

    /// <summary>Reports that objects were written or replaced, or that a failed request may have left one.</summary>
    internal void ExpectGarbage() => _mayHaveGarbage = true;

    /// <summary>Reports that the newest manifest lists exactly the catalog's objects.</summary>
    internal void ManifestIsCurrent()
    {
        if (_awaitsManifest)
            (_awaitsManifest, _sweptAt) = (false, leader.Services.Time.GetTimestamp());
    }

    /// <summary>Lists the folder, and returns true if <paramref name="manifestKey"/> exists.</summary>
    internal async Task<bool> SweepAsync(string? manifestKey)
    {
        var inventory = new ObjectInventory(leader.Storage, leader.Partition.Id);
        await inventory.CheckAsync(editor.Current.Rows);
        List<string> unlisted = [];
        foreach (var backupId in (await leader.Storage.ListTakenOverAsync()).Append(leader.BackupId))
            unlisted.AddRange(await inventory.ListUnreferencedAsync(backupId, leader.Term));
        var hasManifest = manifestKey is not null && unlisted.Remove(manifestKey);
        await RepairAsync(inventory);
        if (!leader.Settings.DeletesObjects)
            await KeepLostRecordsAsync(inventory, unlisted);

        _deletable.Clear();
        if (!_awaitsManifest && (hasManifest || leader.Settings.DeletesObjects))
            unlisted.FindAll(_unlisted.Contains).ForEach(_deletable.Enqueue);

        // The first sweep is always repeated, because a request of the previous leader may still arrive.
        _mayHaveGarbage = _sweptAt is null || unlisted.Count > 0 || Loss is not null;
        (_unlisted, _awaitsManifest, _sweptAt) = ([.. unlisted], true, leader.Services.Time.GetTimestamp());
        return hasManifest;
    }

    /// <summary>Deletes some of the due objects. After a failure, a later sweep finds the object again.</summary>
    internal async Task DeleteSomeAsync()
    {
        for (var i = 0; i < DeletesPerCycle && _deletable.TryDequeue(out var key); i++)
            await leader.Storage.Client.DeleteAsync(key);
    }

    /// <summary>
    /// Keeps whole terms, because a restore of lost records also needs their manifest and all that it lists.
    /// </summary>
    private async Task KeepLostRecordsAsync(ObjectInventory inventory, List<string> unlisted)
    {
        var (folder, keys) = (RemoteKeys.Folder(leader.BackupId, leader.Partition.Id), unlisted.ToHashSet());
        var own = (await inventory.ListAsync(leader.BackupId)).Where(each => keys.Contains(folder + each.Name));
        var last = await new LostRecordSearch(leader, editor.Current).FindLastTermAsync(
            own,
            lacksObjects: Loss is not null
        );
        var count = unlisted.RemoveAll(key => RemoteKeys.TermOf(Path.GetFileName(key)) <= last);
        if (last is { } term && term != _keptTerm)
            TieringLog.UnlistedObjectsKept(leader.Storage.Logger, leader.Partition.Name, count, term, folder);
        _keptTerm = last;
    }

    private async Task RepairAsync(ObjectInventory inventory)
    {
        var missing = inventory.Missing.ToList();
        foreach (var row in missing)
        {
            if (await uploader.TryUploadAgainAsync(row))
                inventory.Missing.Remove(row);
        }

        if (missing.Count > inventory.Missing.Count)
            TieringLog.ObjectsUploadedAgain(
                leader.Storage.Logger,
                leader.Partition.Name,
                missing.Count - inventory.Missing.Count
            );
        Loss = inventory.DescribeMissing();
        if (Loss is not null)
            TieringLog.ObjectsLost(leader.Storage.Logger, leader.Partition.Name, Loss);
    }
}

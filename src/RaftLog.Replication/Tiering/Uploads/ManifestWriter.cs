using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>Writes a leader's manifests, and checks that a restore would use the last of them.</summary>
internal sealed class ManifestWriter(LeaderTerm leader)
{
    private volatile Written? _last;
    private string _lastName = RemoteKeys.Name(leader.Term, 0, 0, RemoteKeys.ManifestSuffix);
    private long _count;

    /// <summary>The key of the last manifest; null if the store may lack it, or an object that it lists.</summary>
    internal string? Key => _last?.Name is { } name ? leader.Folder + name : null;

    /// <summary>The end of that manifest's records. Thread-safe.</summary>
    internal Offset? End => _last?.Content.EndOffset;

    /// <summary>The rows that this manifest lists. Thread-safe.</summary>
    internal IEnumerable<RemoteObject> Rows => _last?.Content.Catalog.Rows ?? [];

    /// <summary>The end of the records in the manifest that the folder had before this leader.</summary>
    internal Offset InheritedEnd { get; private set; }

    internal void Invalidate() => _last = null;

    /// <summary>Returns false if the last manifest restores the same, or the topic keeps no objects.</summary>
    internal async Task<bool> WriteAsync(PartitionManifest next)
    {
        if (leader.Settings.DeletesObjects)
        {
            _last = new Written(null, next);
            return false;
        }

        if (_last is { Name: not null, Content: var last } && RestoreAlike(last, next))
            return false;
        _lastName = RemoteKeys.Name(leader.Term, ++_count, leader.NewNonce(), RemoteKeys.ManifestSuffix);
        await leader.Storage.Client.PutAsync(leader.Folder + _lastName, next.ToBytes());
        _last = new Written(_lastName, next);
        return true;
    }

    /// <summary>Reads the folder's newest manifest back.</summary>
    /// <exception cref="UploadBlockedException">A later leader or another history has written it.</exception>
    internal async Task CheckAsync(ObjectInventory inventory)
    {
        var listing = await inventory.ListAsync(leader.Folder);
        var newest = listing.FindLast(static each => RemoteKeys.IsManifest(each.Name));
        if (string.CompareOrdinal(newest.Name, _lastName) > 0)
            throw await DescribeLaterManifestAsync(newest.Name);

        var (isIntact, end) = newest == default ? default : await TryReadAsync(newest);
        if (_count == 0)
            InheritedEnd = end;
        if (_last?.Name is { } name && (!isIntact || name != newest.Name))
            Invalidate();
    }

    /// <summary>Checks the last manifest's objects, which the catalog may have replaced since.</summary>
    internal async Task CheckObjectsAsync(ObjectInventory inventory, IReadOnlyList<LostObject> known)
    {
        if (
            _last is { Content.Catalog.Rows: var rows }
            && rows != leader.Source.Remote.Catalog.Rows
            && (await inventory.FindLostAsync(rows, static _ => false)).Except(known).Any()
        )
            Invalidate();
    }

    private static bool RestoreAlike(PartitionManifest a, PartitionManifest b) =>
        (a.LogStart, a.HighWatermark) == (b.LogStart, b.HighWatermark)
        && a.Catalog.Rows.SequenceEqual(b.Catalog.Rows)
        && a.Sections.SequenceEqual(b.Sections);

    /// <summary>A leader that a majority confirms after the listing has no successor in its own history.</summary>
    private async Task<UploadBlockedException> DescribeLaterManifestAsync(string name)
    {
        if (await leader.Source.ConfirmReadAsync() is null || !leader.IsCurrent)
            return new UploadBlockedException("The leader has changed.");
        await leader.Storage.Folder.ReportConflictAsync(leader.BackupId);
        return new UploadBlockedException(
            $"Another history of this cluster has written {leader.Folder}{name}, so the backup needs a new folder."
        );
    }

    private async Task<(bool IsIntact, Offset End)> TryReadAsync(StoredObject stored)
    {
        try
        {
            var bytes = await leader.Storage.Client.ReadEnvelopeAsync(leader.Folder, stored);
            return (true, PartitionManifest.Read(bytes).EndOffset);
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            return (false, Offset.Zero);
        }
        catch (ObjectStoreException e) when (e.IsPermanent && leader.Settings.Uploads)
        {
            // A refused manifest, such as an archived one, may have every record. Only a complete upload replaces it.
            return (false, leader.Partition.Status.LastStableOffset);
        }
    }

    private sealed record Written(string? Name, PartitionManifest Content);
}

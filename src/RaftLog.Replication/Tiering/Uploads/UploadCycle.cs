using System.Runtime.ExceptionServices;
using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// One bounded pass of a leader's work on the object store: expire, audit, sweep, upload, evict, follow compaction,
/// detach, write the manifest. A cycle may fail at any step; the next cycle starts from the committed catalog.
/// </summary>
internal sealed class UploadCycle
{
    /// <summary>
    /// After this many objects, a partition with a backlog writes a manifest and lets others have a turn.
    /// </summary>
    private const int ObjectsMax = 16;

    private readonly LeaderTerm _leader;
    private readonly CatalogEditor _editor;
    private readonly ObjectUploader _uploader;
    private readonly ManifestWriter _manifests;
    private readonly ObjectDetacher _detacher;
    private readonly HoleRepair _holes;

    internal UploadCycle(LeaderTerm leader)
    {
        (_leader, _editor, _manifests) = (leader, new CatalogEditor(leader), new ManifestWriter(leader));
        _uploader = new ObjectUploader(leader, _editor);
        Audit = new ObjectAudit(leader, _editor, _uploader);
        _detacher = new ObjectDetacher(leader, _editor, Audit);
        _holes = new HoleRepair(leader, _editor);
        Sweeper = new ObjectSweeper(leader, _editor);
    }

    internal string BackupId => _leader.BackupId;

    internal ObjectAudit Audit { get; }

    internal ObjectSweeper Sweeper { get; }

    /// <summary>The end of the records in the newest manifest of this term; null without a valid manifest.</summary>
    internal Offset? BackupEnd => _manifests.End;

    internal IEnumerable<RemoteObject> ManifestRows => _manifests.Rows;

    /// <summary>True while objects in other folders remain to be copied.</summary>
    internal bool IsDetaching => _detacher.HasWork;

    /// <summary>True if a backup should not wait for the upload interval.</summary>
    internal bool IsBackupDue => Sweeper.IsDue || Audit.IsDue || IsDetaching;

    /// <summary>True if there is work that should not wait for the upload interval.</summary>
    internal bool HasUrgentWork(bool isDiskLow) =>
        Sweeper.HasDeletes
        || _leader.HasUrgentUpload(_editor.Current, isDiskLow)
        || DueLocalStart(isDiskLow) is not null
        || (
            _editor.Current.Rows is [var first, ..]
            && (_leader.Settings.DeletesObjects || first.End.Offset <= _leader.LogStart)
        );

    /// <param name="isBackup">True to upload every stable record, and write a manifest.</param>
    /// <param name="isDiskLow">True to evict every uploaded segment.</param>
    /// <returns>True if the backup now has everything that was stable when the cycle began.</returns>
    internal async Task<bool> RunAsync(bool isBackup, bool isDiskLow)
    {
        // Within the lease, another cluster may have restored an old manifest whose objects are about to be deleted.
        var sweeps = isBackup && Sweeper.IsDue;
        if (sweeps && Sweeper.MayDelete)
            _leader.Storage.Folder.EndLease();
        var histories = await _leader.Storage.Folder.ConfirmAsync(BackupId);
        var state = await CaptureAsync(withSections: isBackup);
        await DropUnwantedAsync();
        ExceptionDispatchInfo? refusal = null;
        await DeferRefusalAsync(_editor.ExpireAsync);
        if (sweeps || (isBackup && Audit.IsDue))
        {
            var inventory = await CheckManifestAsync();
            await DeferRefusalAsync(async () =>
            {
                await AuditAsync(inventory);
                if (sweeps)
                    await Sweeper.SweepAsync(inventory, histories, _manifests.Key, Audit.Lost.Count > 0);
            });
        }

        await DeferRefusalAsync(() => _holes.RunAsync(histories));
        var isUploaded = await (_leader.Settings.Uploads ? UploadAsync(isBackup, isDiskLow) : UploadInheritedAsync());
        var (isDetached, isWritten) = (false, false);
        if (isBackup)
        {
            await DeferRefusalAsync(async () => isDetached = await _detacher.CopySomeAsync(ObjectsMax));
            isWritten = await TryWriteManifestAsync(state, isUploaded) || !_leader.Settings.Uploads;
        }

        refusal?.Throw();
        return isWritten && isUploaded && isDetached;

        // An old object that the store refuses, such as an archived one, must not keep new records out of the backup.
        async Task DeferRefusalAsync(Func<Task> step)
        {
            try
            {
                await step();
            }
            catch (ObjectStoreException e) when (e is { IsPermanent: true, IsBadObject: false })
            {
                refusal ??= ExceptionDispatchInfo.Capture(e);
            }
        }
    }

    /// <summary>
    /// Compares the store with the catalog and with the last manifest. Returns false if another backup must follow.
    /// </summary>
    /// <param name="skips">Selects the lost objects to give up.</param>
    internal async Task<bool> CheckAsync(Func<RemoteObject, bool> skips)
    {
        await CaptureAsync(withSections: false);
        var inventory = await CheckManifestAsync();
        await AuditAsync(inventory);
        await _manifests.CheckObjectsAsync(inventory, Audit.Lost);
        foreach (var lost in Audit.Lost.Where(each => skips(each.Row)))
        {
            _manifests.Invalidate();
            await _uploader.SkipAsync(lost);
        }

        return BackupEnd is not null || !_editor.Current.IsRestorable(_leader.LogStart);
    }

    private async Task<ObjectInventory> CheckManifestAsync()
    {
        var inventory = new ObjectInventory(_leader.Storage, _leader.Partition.Id);
        await _manifests.CheckAsync(inventory);
        return inventory;
    }

    private async Task AuditAsync(ObjectInventory inventory)
    {
        if (await Audit.RunAsync(inventory))
            _manifests.Invalidate();
        if (Audit.Lost.Count > 0)
            Sweeper.ExpectGarbage();
    }

    /// <summary>Reads the state on the pump, and waits until that state is committed.</summary>
    private async Task<PartitionManifest> CaptureAsync(bool withSections)
    {
        PartitionManifest? state = null;
        await _leader.RunAsync(() =>
        {
            (state, _uploader.Cleaned) = (
                _leader.Source.Capture(_leader.LogStart, withSections),
                _leader.Source.Cleaned
            );
            return null;
        });
        _editor.Current = state?.Catalog
            ?? throw new UploadBlockedException("The leader's log is corrupt, and must be repaired first.");
        return state;
    }

    private async Task DropUnwantedAsync()
    {
        var (catalog, isDeleted) = (_editor.Current, _leader.Settings.DeletesObjects);
        if (catalog.Rows.IsEmpty)
            return;
        var isLocal = catalog.LocalStart <= _leader.LogStart;
        const string Reason = "tiered storage was disabled, and they are only in the object store";
        if (
            isDeleted
            && !isLocal
            && (await _leader.Trims.TrimAsync(catalog.LocalStart, Reason)).Status != ReadStatus.Ok
        )
            throw new UploadBlockedException("The log start offset could not be advanced past the evicted records.");

        // If an earlier leader had lost its oldest segments, the objects start too late. Upload everything again.
        if (isDeleted || (isLocal && catalog.Rows[0].Start.Offset > _leader.LogStart))
            await _editor.CommitAsync(RemoteCatalog.Empty);
    }

    /// <summary>Returns false if work is left for the next cycle.</summary>
    private async Task<bool> UploadAsync(bool isBackup, bool isDiskLow)
    {
        var (stableEnd, appended) = (_leader.Partition.Status.LastStableOffset, 0);
        do
        {
            if (DueLocalStart(isDiskLow) is { } start)
                await _uploader.EvictAsync(start);
        } while (
            (isBackup || _leader.HasUrgentUpload(_editor.Current, isDiskLow))
            && await _uploader.AppendAsync(isBackup ? stableEnd : _leader.Partition.Status.LastStableOffset)
            && ++appended < ObjectsMax
        );

        if (isBackup)
            _uploader.BeginCleaning();
        for (var i = 0; i < ObjectsMax && _uploader.IsCleaning; i++)
            await _uploader.CleanNextAsync();
        return appended < ObjectsMax && !_uploader.IsCleaning;
    }

    /// <summary>
    /// A restored compacted topic starts without objects. Even with its uploads paused, its backup must keep the
    /// records that it had. Returns false if work is left for the next cycle.
    /// </summary>
    private async Task<bool> UploadInheritedAsync()
    {
        var end = Offset.Min(_manifests.InheritedEnd, _leader.Partition.Status.LastStableOffset);
        for (var i = 0; i < ObjectsMax; i++)
        {
            if (_leader.Settings.DeletesObjects || !await _uploader.AppendAsync(end))
                return true;
        }

        return false;
    }

    private Offset? DueLocalStart(bool isDiskLow)
    {
        var catalog = _editor.Current;
        var start = _leader.EvictableEnd(catalog, isDiskLow, catalog.End.Offset);
        return
            start > Offset.Max(catalog.LocalStart, _leader.LogStart)
            && catalog.Covers(_leader.LogStart)
            && _leader.Storage.AcceptsReads
            ? start
            : null;
    }

    /// <summary>Returns false if the previous manifest stays, because the objects have to catch up first.</summary>
    private async Task<bool> TryWriteManifestAsync(PartitionManifest state, bool isUploaded)
    {
        // A restored compacted topic uploads everything again, and meanwhile has less than the manifest of its restore.
        var next = state with { LogStart = _leader.LogStart, Catalog = _editor.Current };
        if (!next.Catalog.IsRestorable(next.LogStart) || (!isUploaded && next.EndOffset < _manifests.InheritedEnd))
            return false;
        if (await _manifests.WriteAsync(next) || state.Catalog.Rows != next.Catalog.Rows)
            Sweeper.ExpectGarbage();
        Sweeper.ManifestIsCurrent();
        return true;
    }
}

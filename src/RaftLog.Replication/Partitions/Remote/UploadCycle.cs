using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Partitions.Remote;

/// <summary>
/// One bounded round of a leader's work on the object store: expire, sweep, upload, evict, follow compaction, write the
/// manifest, delete. A cycle may fail at any step; the next cycle starts from the committed catalog.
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
    private (string Key, PartitionManifest Content)? _manifest;
    private long _manifests;

    internal UploadCycle(LeaderTerm leader)
    {
        (_leader, _editor) = (leader, new CatalogEditor(leader));
        _uploader = new ObjectUploader(leader, _editor);
        Sweeper = new ObjectSweeper(leader, _editor, _uploader);
    }

    internal ObjectSweeper Sweeper { get; }

    /// <summary>The end of the records in the newest manifest of this term.</summary>
    internal Offset BackupEnd { get; private set; }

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
        var state = await CaptureAsync(withSections: isBackup);
        await DropUnwantedAsync();
        await _editor.ExpireAsync();
        if (isBackup && Sweeper.IsDue && !await Sweeper.SweepAsync(_manifest?.Key))
            _manifest = null;

        var isUploaded = !_leader.Settings.Uploads || await UploadAsync(isBackup, isDiskLow);
        return isBackup && (await TryWriteManifestAsync(state) || !_leader.Settings.Uploads) && isUploaded;
    }

    /// <summary>Reads the state on the pump, and waits until that state is committed.</summary>
    private async Task<PartitionManifest> CaptureAsync(bool withSections)
    {
        var (replica, snapshot) = (_leader.Partition.Replica, new ArrayBufferWriter<byte>());
        PartitionManifest? state = null;
        await _leader.RunAsync(() =>
        {
            // A replica that skipped corrupt entries may have an outdated catalog, or wrong transaction outcomes.
            if (
                replica.Replay.LacksEntries(_leader.Log.FirstIndex, _leader.Log.LastIndex + 1)
                || replica.MissedCompaction.HasMissedCompaction
                || _leader.State.Transactions.Undecided.Length > 0
            )
                return null;
            if (withSections)
                _leader.State.WriteSnapshot(snapshot);
            _uploader.Cleaned = (replica.CleanedEnd, _leader.Partition.CompactionProgress.Complete.Horizon);
            state = new(
                _leader.Term,
                _leader.Log.LastIndex,
                replica.NowMs,
                _leader.LogStart,
                replica.HighWatermark,
                _leader.State.Remote.Catalog,
                []
            );
            return null;
        });
        _editor.Current = state?.Catalog
            ?? throw new UploadBlockedException("The leader's log is corrupt, and must be repaired first.");
        return withSections ? state with { Sections = PartitionState.SectionsToRestore(snapshot.WrittenSpan) } : state;
    }

    private async Task DropUnwantedAsync()
    {
        var (catalog, isDeleted) = (_editor.Current, _leader.Settings.DeletesObjects);
        if (isDeleted)
            _manifest = null;
        if (catalog.Rows.IsEmpty)
            return;
        var isLocal = catalog.LocalStart <= _leader.LogStart;
        if (isDeleted && !isLocal && (await _leader.Partition.TrimAsync(catalog.LocalStart)).Status != ReadStatus.Ok)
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

    private Offset? DueLocalStart(bool isDiskLow)
    {
        var catalog = _editor.Current;
        var start = _leader.EvictableEnd(catalog, isDiskLow, catalog.End.Offset);
        return
            start > Offset.Max(catalog.LocalStart, _leader.LogStart)
            && catalog.Covers(_leader.LogStart)
            && _leader.Storage.Client.AcceptsReads
            ? start
            : null;
    }

    /// <summary>
    /// Returns false if the objects have to catch up with compaction first. The previous manifest then stays.
    /// </summary>
    private async Task<bool> TryWriteManifestAsync(PartitionManifest state)
    {
        var next = state with { LogStart = _leader.LogStart, Catalog = _editor.Current };
        if (!next.Catalog.IsRestorable(next.LogStart))
            return false;
        if (!_leader.Settings.DeletesObjects && (_manifest is not var (_, last) || !RestoreAlike(last, next)))
        {
            var key =
                RemoteKeys.Folder(_leader.BackupId, _leader.Partition.Id)
                + RemoteKeys.Name(_leader.Term, ++_manifests, _leader.NewNonce(), RemoteKeys.ManifestSuffix);
            Sweeper.ExpectGarbage();
            await _leader.Storage.Client.PutAsync(key, next.ToBytes());
            _manifest = (key, next);
        }

        if (state.Catalog.Rows != next.Catalog.Rows)
            Sweeper.ExpectGarbage();
        Sweeper.ManifestIsCurrent();
        BackupEnd = next.EndOffset;
        return true;
    }

    private static bool RestoreAlike(PartitionManifest a, PartitionManifest b) =>
        (a.LogStart, a.HighWatermark) == (b.LogStart, b.HighWatermark)
        && a.Catalog.Rows.SequenceEqual(b.Catalog.Rows)
        && a.Sections.SequenceEqual(b.Sections);
}

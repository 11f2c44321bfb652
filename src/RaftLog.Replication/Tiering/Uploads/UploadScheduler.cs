using RaftLog.Primitives;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Decides when a leader runs an <see cref="UploadCycle"/>, runs one at a time, and tracks the backup's lag. Lives for
/// one term. It reads only published state, so an idle partition stays quiesced. Thread-safe.
/// </summary>
internal sealed class UploadScheduler(LeaderTerm leader)
{
    /// <summary>
    /// A backup starts after this share of the upload interval, so that it finishes within the interval.
    /// </summary>
    private const double DueShare = 0.8;

    /// <summary>A check may find objects to replace, and then has to check the new manifest.</summary>
    private const int ChecksMax = 3;

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = leader.Storage.Time;
    private readonly Queue<Request> _requests = new();
    private readonly BackupCompletion _completion = new(leader.Storage.Time, leader.Options.UploadInterval);
    private volatile UploadCycle _cycle = new(leader);
    private Changes? _backedUp;
    private long? _changedAt;
    private long? _unstableSince;
    private (int Count, long Timestamp, string? Reason) _failures;
    private bool _isRunning;
    private bool _isBackupUnfinished;
    private volatile bool _isDiskLow;

    internal Term Term => leader.Term;

    /// <summary>The age of the oldest change that the backup lacks.</summary>
    internal TimeSpan Lag
    {
        get
        {
            lock (_lock)
            {
                // A new leader does not know when the pending records arrived, only that it was after the last upload.
                var catalog = leader.Source.Remote.Catalog;
                if (
                    _backedUp is null
                    && Problem is not null
                    && !catalog.Rows.IsEmpty
                    && catalog.End.Offset < leader.Partition.Status.HighWatermark
                )
                    return TimeSpan.FromMilliseconds(Math.Max(0, leader.Source.NowMs - catalog.UploadedAtMs));
                return (_unstableSince ?? _changedAt) is { } since ? _time.GetElapsedTime(since) : TimeSpan.Zero;
            }
        }
    }

    internal string? Problem => leader.Storage.Client.Failure ?? _failures.Reason ?? _cycle.Audit.Loss;

    internal ObjectAudit Audit => _cycle.Audit;

    /// <summary>The rows that a restore would read. The catalog may have replaced some of them.</summary>
    internal IEnumerable<RemoteObject> ManifestRows => _cycle.ManifestRows;

    internal RequestedBackups Checks
    {
        get
        {
            lock (_lock)
                return field ??= new RequestedBackups(leader, this);
        }
    }

    internal UploadProgress Progress
    {
        get
        {
            lock (_lock)
                return new UploadProgress(Term, _cycle.BackupEnd, ObserveCompletion(), _cycle.IsDetaching);
        }
    }

    private bool IsBackupDue =>
        _isBackupUnfinished
        || _backedUp?.Settings != leader.Settings
        || _cycle.BackupId != leader.Storage.BackupId
        || _cycle.IsBackupDue
        || (_changedAt is not null && leader.Settings.UploadsAtOnce)
        || (_changedAt is { } since && _time.GetElapsedTime(since) >= leader.Options.UploadInterval * DueShare);

    private bool MayRetry =>
        leader.Storage.Client.AcceptsUploads
        && (
            _failures.Count == 0
            || _time.GetElapsedTime(_failures.Timestamp)
                >= ExponentialBackoff.Delay(RetryDelayMin, leader.Options.RequestTimeout, _failures.Count)
        );

    internal void Tick(bool isDiskLow)
    {
        _isDiskLow = isDiskLow;
        StartIfDue();
    }

    /// <summary>
    /// Uploads the records below an offset, and checks that the store has the manifest and its objects. Returns null,
    /// or the reason that a restore would lack records.
    /// </summary>
    /// <param name="end">The high watermark when the backup was requested.</param>
    /// <param name="skips">Selects the lost objects to give up.</param>
    internal async Task<string?> BackUpAsync(Offset end, Func<RemoteObject, bool> skips)
    {
        var request = new Request(end, skips, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            _requests.Enqueue(request);
            StartIfDue();
        }

        return await request.Result.Task;
    }

    private void StartIfDue()
    {
        lock (_lock)
        {
            ObserveCompletion();
            if (_backedUp != CurrentChanges())
                _changedAt ??= _time.GetTimestamp();
            if (
                _isRunning
                || (
                    _requests.Count == 0
                    && !(leader.IsCurrent && MayRetry && (IsBackupDue || _cycle.HasUrgentWork(_isDiskLow)))
                )
            )
                return;
            _isRunning = true;
            _ = RunAsync();
        }
    }

    private TimeSpan? ObserveCompletion() =>
        _completion.Observe(() => leader.Partition.Status.HighWatermark, _cycle.BackupEnd);

    private async Task RunAsync()
    {
        await Task.Yield();
        Request? request;
        bool isBackup;
        lock (_lock)
        {
            if (leader.Storage.BackupId is { } id && id != _cycle.BackupId)
                (_cycle, _backedUp) = (new UploadCycle(leader with { BackupId = id }), null);
            _requests.TryDequeue(out request);
            isBackup = IsBackupDue;
        }

        var before = leader.Source.Remote.Catalog;
        var failure = await (request is null ? TryCycleAsync(isBackup, deletes: true) : TryServeAsync(request));
        request?.Result.SetResult(
            failure
                ?? _cycle.Audit.Loss
                ?? (
                    _cycle.BackupEnd < request.End
                        ? $"A transaction is open at offset {_cycle.BackupEnd}, so the later records cannot be uploaded yet."
                        : null
                )
        );
        lock (_lock)
        {
            _failures = failure is null ? default : (_failures.Count + 1, _time.GetTimestamp(), failure);
            _isRunning = false;

            // Without progress, wait for the next tick instead of spinning.
            if (
                _requests.Count > 0
                || _cycle.Sweeper.HasDeletes
                || !ReferenceEquals(before, leader.Source.Remote.Catalog)
            )
                StartIfDue();
        }
    }

    private async Task<string?> TryServeAsync(Request request)
    {
        for (var checks = 0; checks < ChecksMax; checks++)
        {
            var (failure, isConfirmed) = (await TryCycleAsync(isBackup: true), false);
            while (failure is null && _isBackupUnfinished && !(_cycle.BackupEnd >= request.End))
            {
                await Task.Delay(RetryDelayMin, _time);
                failure = await TryCycleAsync(isBackup: true);
            }

            failure ??= await TryAsync(async () => isConfirmed = await _cycle.CheckAsync(request.Skips));
            if (isConfirmed && (_cycle.BackupEnd is not null || !leader.Settings.Uploads))
                return null;

            // Only a later cycle clears a failure, and an idle partition would run none.
            _isBackupUnfinished = true;
            if (failure is not null)
                return failure;
        }

        return ObjectUploader.UploadsVanish;
    }

    private Task<string?> TryCycleAsync(bool isBackup, bool deletes = false) =>
        TryAsync(async () =>
        {
            var (changes, startedAt, backupEnd) = (CurrentChanges(), _time.GetTimestamp(), _cycle.BackupEnd);
            _isBackupUnfinished = isBackup;
            if (await _cycle.RunAsync(isBackup, _isDiskLow))
                BackedUp(changes, startedAt, hasAdvanced: _cycle.BackupEnd > (backupEnd ?? Offset.Zero));
            if (deletes)
                await _cycle.Sweeper.DeleteSomeAsync();
        });

    /// <summary>Returns null, or the reason that the work has failed.</summary>
    private async Task<string?> TryAsync(Func<Task> work)
    {
        using var slot = await leader.Storage.Cycles.TakeAsync();
        try
        {
            await work();
            return null;
        }
        catch (Exception e)
        {
            _cycle.Sweeper.CycleFailed();
            Report(e);
            return e.Message.TrimEnd('.') + ".";
        }
    }

    private void BackedUp(Changes changes, long startedAt, bool hasAdvanced)
    {
        lock (_lock)
        {
            // Records behind an open transaction keep their age until the backup gets past them.
            _unstableSince =
                (_cycle.BackupEnd ?? Offset.Zero) >= changes.HighWatermark ? null
                : hasAdvanced ? startedAt
                : _unstableSince ?? _changedAt;
            (_backedUp, _isBackupUnfinished) = (changes, false);
            _changedAt = changes == CurrentChanges() ? null : startedAt;
        }
    }

    private void Report(Exception failure)
    {
        if (failure is LogCorruptException corrupt)
            leader.Source.ReportCorruption(corrupt.Corruption);

        // The store's client logs an outage once for all partitions.
        if (!leader.IsCurrent || failure is ObjectStoreException { IsBadObject: false })
            return;
        if (
            failure
            is not (UploadBlockedException or ObjectStoreException or StorageFailedException or LogCorruptException)
        )
            TieringLog.UploadFailedUnexpectedly(leader.Storage.Logger, leader.Partition.Name, failure);
        else if (_failures.Count == 1) // a single failure is normal during a leadership transfer or a trim
            TieringLog.UploadFailed(leader.Storage.Logger, leader.Partition.Name, failure.Message.TrimEnd('.') + ".");
    }

    private Changes CurrentChanges()
    {
        var (status, settings) = (leader.Partition.Status, leader.Settings);
        return settings.Uploads
            ? new Changes(
                settings,
                status.LogStartOffset,
                status.HighWatermark,
                status.LastStableOffset,
                leader.Source.Remote.OtherCommands,
                leader.Source.CompactionProgress
            )
            : new Changes(settings, status.LogStartOffset);
    }

    private sealed record Request(Offset End, Func<RemoteObject, bool> Skips, TaskCompletionSource<string?> Result);

    /// <summary>The values that differ whenever the partition needs a new backup.</summary>
    private readonly record struct Changes(
        TieringSettings Settings,
        Offset LogStart,
        Offset HighWatermark = default,
        Offset LastStableOffset = default,
        int Commands = 0,
        CompactionProgress? Compaction = null
    );
}

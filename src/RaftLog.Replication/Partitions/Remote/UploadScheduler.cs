using RaftLog.Primitives;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Partitions.Remote;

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

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = leader.Services.Time;
    private readonly UploadCycle _cycle = new(leader);
    private TaskCompletionSource<string?>? _request;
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
                var catalog = leader.State.Remote.Catalog;
                if (
                    _backedUp is null
                    && Problem is not null
                    && !catalog.Rows.IsEmpty
                    && catalog.End.Offset < leader.Partition.Status.HighWatermark
                )
                    return TimeSpan.FromMilliseconds(
                        Math.Max(0, leader.Partition.Replica.NowMs - catalog.UploadedAtMs)
                    );
                return (_unstableSince ?? _changedAt) is { } since ? _time.GetElapsedTime(since) : TimeSpan.Zero;
            }
        }
    }

    internal string? Problem => leader.Storage.Client.Failure ?? _failures.Reason ?? _cycle.Sweeper.Loss;

    private bool IsBackupDue =>
        _request is not null
        || _isBackupUnfinished
        || _backedUp?.Settings != leader.Settings
        || _cycle.Sweeper.IsDue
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

    /// <summary>See <see cref="PartitionTiering.BackUpAsync"/>. Concurrent callers share the next cycle.</summary>
    internal Task<string?> BackUpAsync()
    {
        lock (_lock)
        {
            var request = _request ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            StartIfDue();
            return request.Task;
        }
    }

    private void StartIfDue()
    {
        lock (_lock)
        {
            if (_backedUp != CurrentChanges())
                _changedAt ??= _time.GetTimestamp();
            if (
                _isRunning
                || (
                    _request is null
                    && !(leader.IsCurrent && MayRetry && (IsBackupDue || _cycle.HasUrgentWork(_isDiskLow)))
                )
            )
                return;
            _isRunning = true;
            _ = RunAsync();
        }
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        TaskCompletionSource<string?>? request;
        bool isBackup;
        lock (_lock)
            (isBackup, request, _request) = (IsBackupDue, _request, null);

        var before = (leader.State.Remote.Catalog, leader.Partition.Status.HighWatermark);
        var failure = await TryRunAsync(isBackup);
        while (request is not null && failure is null && _isBackupUnfinished && _cycle.BackupEnd < before.HighWatermark)
        {
            await Task.Delay(RetryDelayMin, _time);
            failure = await TryRunAsync(isBackup: true);
        }

        request?.SetResult(
            failure
                ?? _cycle.Sweeper.Loss
                ?? (
                    _cycle.BackupEnd < before.HighWatermark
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
                _request is not null
                || _cycle.Sweeper.HasDeletes
                || !ReferenceEquals(before.Catalog, leader.State.Remote.Catalog)
            )
                StartIfDue();
        }
    }

    /// <summary>Runs a cycle. Returns null, or the reason for its failure.</summary>
    private async Task<string?> TryRunAsync(bool isBackup)
    {
        using var slot = await leader.Storage.Cycles.TakeAsync();
        var (changes, startedAt, backupEnd) = (CurrentChanges(), _time.GetTimestamp(), _cycle.BackupEnd);
        try
        {
            _isBackupUnfinished = isBackup;
            if (await _cycle.RunAsync(isBackup, _isDiskLow))
                BackedUp(changes, startedAt, hasAdvanced: _cycle.BackupEnd > backupEnd);
            await _cycle.Sweeper.DeleteSomeAsync();
            return null;
        }
        catch (Exception e)
        {
            _cycle.Sweeper.ExpectGarbage();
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
                _cycle.BackupEnd >= changes.HighWatermark ? null
                : hasAdvanced ? startedAt
                : _unstableSince ?? _changedAt;
            (_backedUp, _isBackupUnfinished) = (changes, false);
            _changedAt = changes == CurrentChanges() ? null : startedAt;
        }
    }

    private void Report(Exception failure)
    {
        if (failure is LogCorruptException corrupt)
            leader.Partition.Replica.ReportCorruption(corrupt.Corruption);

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
                leader.State.Remote.OtherCommands,
                leader.Partition.CompactionProgress
            )
            : new Changes(settings, status.LogStartOffset);
    }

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

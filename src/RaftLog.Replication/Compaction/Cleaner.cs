using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Compacts a broker's logs, one pass and one partition at a time (ADR 0022). Each step runs as a short job on the I/O
/// workers, so that reads can interleave. Thread-safe.
/// </summary>
public sealed class Cleaner : IIoJob
{
    /// <summary>The backoff after a failed pass starts at one second and doubles up to this limit.</summary>
    private const int BackoffSecondsMax = 512;

    /// <summary>
    /// A throttled pass rereads the options this often, so that a raised rate limit takes effect promptly.
    /// </summary>
    private const double ThrottleSecondsMax = 1;

    private readonly Func<IEnumerable<PartitionCompaction>> _partitions;
    private readonly IIoScheduler _io;
    private readonly TimeProvider _time;
    private readonly TimeProvider _calendar;
    private readonly IReplicationObserver? _observer;
    private readonly ILogger _logger;
    private volatile CleanerOptions _options;
    private long _lastCheck;

    // Guards the next three fields. Held only briefly.
    private readonly Lock _queueLock = new();
    private readonly Queue<ReplicaCompactor> _queue = new();
    private readonly HashSet<ReplicaCompactor> _queued = [];
    private bool _isScheduled;

    // Guards the remaining fields, and is held during a compaction step.
    private readonly IoLock _stepLock = new();

    // A weak reference, so that an idle cleaner's memory is reclaimed and two maps never coexist.
    private WeakReference<KeyMap>? _keys;
    private Work? _work;
    private ITimer? _throttleTimer;
    private double _throttleDebtBytes;
    private long _lastThrottleUpdate;
    private bool _isStopped;

    internal Cleaner(
        CleanerOptions options,
        Func<IEnumerable<PartitionCompaction>> partitions,
        IIoScheduler io,
        TimeProvider time,
        TimeProvider calendar,
        IReplicationObserver? observer,
        ILogger logger
    )
    {
        (_options, _partitions, _io, _observer, _logger) = (options, partitions, io, observer, logger);
        (_time, _calendar) = (time, calendar);
        _lastCheck = _calendar.GetTimestamp();
        _lastThrottleUpdate = time.GetTimestamp();
    }

    /// <summary>
    /// The cleaner's resource limits. A new key map size applies to the next pass; other changes apply immediately.
    /// </summary>
    public CleanerOptions Options
    {
        get => _options;
        set => _options = value;
    }

    /// <summary>
    /// The number of local replicas that have not finished executing a committed <c>CompactionOrder</c>.
    /// </summary>
    public int PendingCount => _partitions().Count(static partition => partition.Compactor.IsPending);

    /// <summary>Makes the local leaders run their periodic check for compaction work now.</summary>
    public void CheckNow() => CheckPartitions(mayOrder: true);

    void IIoJob.Run()
    {
        using (_stepLock.EnterScope())
        {
            if (_isStopped || TryThrottle())
                return;
            if (_options.IsPaused)
                EndWork();
            var next = _work?.Owner;
            if (next is null && !TryTakeNext(out next))
                return;
            if (!_options.IsPaused)
                StepOrFail(next);
        }

        Schedule();
    }

    /// <summary>Called by the periodic maintenance. While a disk is full, every call checks for work.</summary>
    internal void RunMaintenance(bool isAnyDiskFull)
    {
        var isDue = isAnyDiskFull || _calendar.GetElapsedTime(_lastCheck) >= _options.Interval;
        if (isDue)
            _lastCheck = _calendar.GetTimestamp();
        CheckPartitions(isDue);
    }

    /// <summary>
    /// Queues a replica for a pass. The replica calls this again during each maintenance while it needs a pass.
    /// </summary>
    internal void Add(ReplicaCompactor replica)
    {
        lock (_queueLock)
        {
            if (_queued.Add(replica))
                _queue.Enqueue(replica);
            if (_isScheduled)
                return;
            _isScheduled = true;
        }

        Schedule();
    }

    /// <summary>Aborts the current pass and prevents new passes. Blocks.</summary>
    internal void Stop()
    {
        using (_stepLock.EnterScope())
        {
            _isStopped = true;
            _throttleTimer?.Dispose();
            EndWork();
        }
    }

    private void CheckPartitions(bool mayOrder)
    {
        foreach (var partition in _partitions())
            partition.Check(mayOrder);
    }

    private void Schedule()
    {
        if (_io.TryRun(this))
            return;
        lock (_queueLock)
            _isScheduled = false;
    }

    private bool TryTakeNext([NotNullWhen(true)] out ReplicaCompactor? next)
    {
        lock (_queueLock)
        {
            if (_queue.TryDequeue(out next))
                _queued.Remove(next);
            else
                _isScheduled = false;
            return next is not null;
        }
    }

    /// <summary>Returns true if the I/O rate limit is exceeded. A timer then resumes the pass.</summary>
    private bool TryThrottle()
    {
        var (time, rate) = (_time, _options.BytesPerSecond);
        var now = time.GetTimestamp();
        _throttleDebtBytes = Math.Max(
            0,
            _throttleDebtBytes - (time.GetElapsedTime(_lastThrottleUpdate, now).TotalSeconds * rate)
        );
        _lastThrottleUpdate = now;
        var delay = TimeSpan.FromSeconds(Math.Min(_throttleDebtBytes / rate, ThrottleSecondsMax));
        if (delay.TotalMilliseconds < 1)
            return false;
        _throttleTimer?.Dispose();
        _throttleTimer = time.CreateTimer(_ => Schedule(), null, delay, Timeout.InfiniteTimeSpan);
        return true;
    }

    private void StepOrFail(ReplicaCompactor owner)
    {
        try
        {
            _work ??= Begin(owner);
            if (_work is not null)
                Step(_work);
        }
        catch (LogCorruptException e)
        {
            owner.ReportCorruption(e.Corruption);
            FailPass(owner, e.Message);
        }
        catch (Exception e) when (e is StorageFailedException or DiskException)
        {
            FailPass(owner, e.Message);
        }
#pragma warning disable CA1031 // A failure in one log must not prevent compaction of the others.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.CompactionBroke(_logger, owner.Partition.Name, e);
            FailPass(owner, e.Message);
        }
    }

    private Work? Begin(ReplicaCompactor owner)
    {
        var (failures, failedAt) = owner.Failures;
        var isBackingOff = failures > 0 && _time.GetElapsedTime(failedAt) < BackoffAfter(failures);
        if (!owner.IsPending || (isBackingOff && !owner.HasGainedSpace))
            return null;
        var began = _time.GetTimestamp();
        if (_keys is null || !_keys.TryGetTarget(out var keys))
            _keys = new WeakReference<KeyMap>(keys = new KeyMap());
        return owner.BeginPass(keys, _options.KeyMapBytes) is { } pass
            ? new Work(owner, pass, keys.Bytes, began)
            : null;
    }

    private void Step(Work work)
    {
        var before = work.Pass.BytesRead + work.Pass.BytesWritten;
        var status = work.Pass.Step((int)Math.Clamp(_options.BytesPerSecond, 1, _options.StepBytes));
        _throttleDebtBytes += work.Pass.BytesRead + work.Pass.BytesWritten - before;
        if (status != RewriteStatus.More)
            work.Owner.BytesNeeded = work.Pass.BytesNeeded ?? 0;
        switch (status)
        {
            case RewriteStatus.More:
                break;
            case RewriteStatus.Done:
                Finish(work);
                break;
            case RewriteStatus.LogChanged:
                EndWork();
                break;
            case RewriteStatus.NoSpace:
                FailPass(
                    work.Owner,
                    work.Pass.BytesNeeded is { } bytes
                        ? $"the rewrite of a segment needs {bytes} bytes of disk space"
                        : "there is no disk space (ENOSPC) or file descriptor (EMFILE) for a new segment"
                );
                break;
            default:
                throw new InvariantBrokenException($"Unknown outcome {status} of a rewrite.");
        }
    }

    private void Finish(Work work)
    {
        var (owner, pass, keyMapBytes, began) = work;
        var (filter, duration) = (pass.Filter, _time.GetElapsedTime(began));
        var outcome = filter.Outcome;
        EndWork();
        _observer?.Compacted(
            new CompactionReport(
                pass.BytesRead,
                pass.BytesWritten,
                filter.BytesRemoved,
                filter.RecordsRemoved,
                keyMapBytes,
                duration
            )
        );
        Log.Compacted(
            _logger,
            owner.Partition.Name,
            outcome.End,
            filter.RecordsRemoved,
            filter.BytesRemoved,
            (long)duration.TotalMilliseconds
        );
        owner.PassEnded(outcome);
        owner.Failures = default;
    }

    private void FailPass(ReplicaCompactor owner, string reason)
    {
        EndWork();

        // Missing files are not a failure if the replica was deleted during the pass.
        if (owner.Partition.Status.Health == ReplicaHealth.Closed)
            return;
        owner.Failures = (owner.Failures.Count + 1, _time.GetTimestamp());
        _observer?.CompactionFailed();
        var backoff = BackoffAfter(owner.Failures.Count);
        Log.CompactionFailed(_logger, owner.Partition.Name, backoff, reason);
    }

    private void EndWork()
    {
        var pass = _work?.Pass;
        _work = null;
        pass?.Dispose();
    }

    private static TimeSpan BackoffAfter(int failures) =>
        ExponentialBackoff.Delay(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(BackoffSecondsMax), failures);

    private sealed record Work(ReplicaCompactor Owner, CompactionPass Pass, long KeyMapBytes, long Began);
}

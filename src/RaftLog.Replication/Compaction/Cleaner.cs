using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Compacts the logs of one broker (ADR 0022): one pass at a time, the partitions in turn. It has no thread: each step is a short job for the
/// I/O workers, so that reads get in between. Any thread.
/// </summary>
public sealed class Cleaner : IIoJob
{
    /// <summary>The pause after a pass that failed is a second, and doubles so many times.</summary>
    private const int PauseDoublingsMax = 9;

    /// <summary>A throttled pass looks at the options this often, so that a limit that was set too low can be taken back.</summary>
    private const double NapSecondsMax = 1;

    private readonly ReplicationEnvironment _environment;
    private readonly Func<IEnumerable<Partition>> _partitions;
    private readonly ILogger _logger;
    private volatile CleanerOptions _options;
    private long _lastLook;

    // Guards the three below, and is held for a few instructions.
    private readonly Lock _queueLock = new();
    private readonly Queue<PartitionCompaction> _queue = new();
    private readonly HashSet<PartitionCompaction> _queued = [];
    private bool _isScheduled;

    // Guards the rest, and is held during a step.
    private readonly Lock _stepLock = new();

    // Weak, so that a broker with nothing to compact gets the memory back, and there are never two maps.
    private WeakReference<KeyMap>? _keys;
    private Work? _work;
    private ITimer? _nap;
    private double _bytesOwed;
    private long _lastPayment;
    private bool _isStopped;

    internal Cleaner(ReplicationEnvironment environment, Func<IEnumerable<Partition>> partitions, ILogger logger)
    {
        (_environment, _partitions, _logger, _options) = (environment, partitions, logger, environment.Options.Cleaner);
        _lastLook = Calendar.GetTimestamp();
        _lastPayment = environment.Time.GetTimestamp();
    }

    /// <summary>What may be spent. The size of the key map counts from the next pass on, the rest at once.</summary>
    public CleanerOptions Options
    {
        get => _options;
        set => _options = value;
    }

    /// <summary>How many replicas here have a committed order that they have not carried out.</summary>
    public int PendingCount => _partitions().Count(static partition => partition.Compaction.IsPending);

    private TimeProvider Calendar => _environment.Calendar ?? _environment.Time;

    /// <summary>Has the leaders here look for something to compact now, as they do from time to time.</summary>
    public void LookNow() => Look(mayOrder: true);

    void IIoJob.Run()
    {
        lock (_stepLock)
        {
            if (_isStopped || TryNap()) return;
            if (_options.IsPaused) EndWork();
            var next = _work?.Owner;
            if (next is null && !TryTakeNext(out next)) return;
            if (!_options.IsPaused) StepOrGiveUp(next);
        }

        Schedule();
    }

    /// <summary>In each round of <see cref="BrokerCare"/>.</summary>
    internal void Care()
    {
        var isDue = Calendar.GetElapsedTime(_lastLook) >= _options.Interval;
        if (isDue) _lastLook = Calendar.GetTimestamp();
        Look(isDue);
    }

    /// <summary>Queues a replica for a pass. It asks again in each round of care for as long as it needs one.</summary>
    internal void Add(PartitionCompaction replica)
    {
        lock (_queueLock)
        {
            if (_queued.Add(replica)) _queue.Enqueue(replica);
            if (_isScheduled) return;
            _isScheduled = true;
        }

        Schedule();
    }

    /// <summary>Ends the pass under way, and begins no other. Blocks.</summary>
    internal void Stop()
    {
        lock (_stepLock)
        {
            _isStopped = true;
            _nap?.Dispose();
            EndWork();
        }
    }

    private void Look(bool mayOrder)
    {
        foreach (var partition in _partitions()) partition.Compaction.Look(mayOrder);
    }

    private void Schedule()
    {
        if (_environment.Io.TryRun(this)) return;
        lock (_queueLock) _isScheduled = false;
    }

    private bool TryTakeNext([NotNullWhen(true)] out PartitionCompaction? next)
    {
        lock (_queueLock)
        {
            if (_queue.TryDequeue(out next)) _queued.Remove(next);
            else _isScheduled = false;
            return next is not null;
        }
    }

    /// <summary>True when more was read and written than the time since allows: a timer goes on.</summary>
    private bool TryNap()
    {
        var (time, rate) = (_environment.Time, _options.BytesPerSecond);
        var now = time.GetTimestamp();
        _bytesOwed = Math.Max(0, _bytesOwed - (time.GetElapsedTime(_lastPayment, now).TotalSeconds * rate));
        _lastPayment = now;
        var nap = TimeSpan.FromSeconds(Math.Min(_bytesOwed / rate, NapSecondsMax));
        if (nap.TotalMilliseconds < 1) return false;
        _nap?.Dispose();
        _nap = time.CreateTimer(_ => Schedule(), null, nap, Timeout.InfiniteTimeSpan);
        return true;
    }

    private void StepOrGiveUp(PartitionCompaction owner)
    {
        try
        {
            _work ??= Begin(owner);
            if (_work is not null) Step(_work);
        }
        catch (LogCorruptException e)
        {
            owner.Partition.Replica.DamageFound(e.Damage);
            GiveUp(owner, e.Message);
        }
        catch (StorageFailedException e)
        {
            GiveUp(owner, e.Message);
        }
#pragma warning disable CA1031 // The cleaner's one seam: what breaks with one log must not keep the others from being compacted.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.CompactionBroke(_logger, owner.Partition.Name, e);
            GiveUp(owner, e.Message);
        }
    }

    private Work? Begin(PartitionCompaction owner)
    {
        var (failures, failedAt) = owner.Failures;
        if (!owner.IsPending || (failures > 0 && _environment.Time.GetElapsedTime(failedAt) < PauseAfter(failures))) return null;
        var began = _environment.Time.GetTimestamp();
        if (_keys is null || !_keys.TryGetTarget(out var keys)) _keys = new WeakReference<KeyMap>(keys = new KeyMap());
        return owner.BeginPass(keys, _options.KeyMapBytes) is { } pass ? new Work(owner, pass, keys.Bytes, began) : null;
    }

    private void Step(Work work)
    {
        var before = work.Pass.BytesRead + work.Pass.BytesWritten;
        var status = work.Pass.Step((int)Math.Clamp(_options.BytesPerSecond, 1, _options.StepBytes));
        _bytesOwed += work.Pass.BytesRead + work.Pass.BytesWritten - before;
        switch (status)
        {
            case RewriteStatus.More: break;
            case RewriteStatus.Done: Finish(work); break;
            case RewriteStatus.Overtaken: EndWork(); break;
            case RewriteStatus.NoRoom: GiveUp(work.Owner, "there is no disk space (ENOSPC) or file descriptor (EMFILE) for a new segment"); break;
            default: throw new InvariantBrokenException($"Unknown outcome {status} of a rewrite.");
        }
    }

    private void Finish(Work work)
    {
        var (owner, pass, keyMapBytes, began) = work;
        var (sieve, duration) = (pass.Sieve, _environment.Time.GetElapsedTime(began));
        var outcome = sieve.Outcome;
        EndWork();
        _environment.Observer?.Compacted(new CompactionReport(pass.BytesRead, pass.BytesWritten, sieve.BytesRemoved, sieve.RecordsRemoved, keyMapBytes, duration));
        Log.Compacted(_logger, owner.Partition.Name, outcome.End, sieve.RecordsRemoved, sieve.BytesRemoved, (long)duration.TotalMilliseconds);
        owner.PassEnded(outcome);
        owner.Failures = default;
    }

    private void GiveUp(PartitionCompaction owner, string reason)
    {
        EndWork();

        // The files of a replica that was deleted meanwhile are gone, and that is no failure.
        if (owner.Partition.Status.Health == PartitionHealth.Closed) return;
        owner.Failures = (owner.Failures.Count + 1, _environment.Time.GetTimestamp());
        _environment.Observer?.CompactionFailed();
        var pause = PauseAfter(owner.Failures.Count);
        Log.CompactionFailed(_logger, owner.Partition.Name, pause, reason);
    }

    private void EndWork()
    {
        var pass = _work?.Pass;
        _work = null;
        pass?.Dispose();
    }

    private static TimeSpan PauseAfter(int failures) => TimeSpan.FromSeconds(1 << Math.Min(failures - 1, PauseDoublingsMax));

    private sealed record Work(PartitionCompaction Owner, CompactionPass Pass, long KeyMapBytes, long Began);
}

using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Reads all logs of a broker in the background, one after another, and reports their corruption to the replicas for
/// repair (ADR 0029). A timer starts one short job at a time on the I/O workers. The pauses between the jobs limit the
/// byte rate. The pumps of intact replicas are not involved, so quiesced groups stay quiesced.
/// </summary>
public sealed class Scrubber : IDisposable
{
    private const int JobBytesMax = 1 << 20;

    /// <summary>The least cost of a step in bytes, so that the rate also limits how many files are opened.</summary>
    private const int StepBytesMin = 64 << 10;

    /// <summary>The pause after a pass as a multiple of its duration, so that little data is checked often.</summary>
    private const int PausePerPass = 100;

    /// <summary>Retries after 1, 2, 4, 8 and 16 s. A CRC mismatch is read again only once.</summary>
    private const int ReadErrorRetries = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimerMax = TimeSpan.FromDays(40);

    private readonly ReplicationOptions _options;
    private readonly ReplicaRegistry _registry;
    private readonly ReplicaStorage _storage;
    private readonly IIoScheduler _io;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer? _timer;
    private ScrubProgress _progress;
    private Queue<RaftGroupId>? _remaining;
    private (RaftReplica Replica, LogScrub Scrub)? _current;
    private int _failures;
    private long _savedAt;
    private long _checkedBytes;
    private long _corruptSegments;
    private long _completedAtMs;
    private volatile bool _isStopped;

    internal Scrubber(
        ReplicationOptions options,
        ReplicaRegistry registry,
        ReplicaStorage storage,
        IIoScheduler io,
        TimeProvider time,
        ILogger logger
    )
    {
        (_options, _registry, _storage, _io, _time, _logger) = (options, registry, storage, io, time, logger);
        if (_options.ScrubBytesPerSecond == 0)
            return;
        _progress = ScrubProgress.Load(storage.Directory.Disk);
        _completedAtMs = _progress.CompletedAtMs;
        _timer = _time.CreateTimer(_ => StartJob(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Schedule(TimeUntilPass());
    }

    /// <summary>The bytes found intact since the broker started. Thread-safe.</summary>
    public long CheckedBytes => Volatile.Read(ref _checkedBytes);

    /// <summary>The number of corrupt segments found since the broker started. Thread-safe.</summary>
    public long CorruptSegments => Volatile.Read(ref _corruptSegments);

    /// <summary>The end of the last complete pass, in ms since the Unix epoch; 0 if none. Thread-safe.</summary>
    public long CompletedAtMs => Volatile.Read(ref _completedAtMs);

    /// <summary>Starts no further job. A job in progress only reads, and ends after its current step.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _timer?.Dispose();
    }

    private static (Guid, int) OrderOf(RaftGroupId group) => (group.TopicId, group.Partition);

    private void Schedule(TimeSpan delay)
    {
        if (!_isStopped)
            _timer?.Change(delay < TimerMax ? delay : TimerMax, Timeout.InfiniteTimeSpan);
    }

    private void StartJob()
    {
        if (!_io.TryRun(new DelegateIoJob(RunJob)))
            Schedule(RetryDelay);
    }

    private void RunJob()
    {
        // This delay applies after an unexpected exception, which the I/O worker logs.
        var delay = PauseMin;
        try
        {
            delay = CheckNextBytes();
        }
        finally
        {
            Schedule(delay);
        }
    }

    /// <returns>The delay until the next job.</returns>
    private TimeSpan CheckNextBytes()
    {
        var (startedAt, cost) = (_time.GetTimestamp(), 0L);
        var budget = Math.Min(JobBytesMax, _options.ScrubBytesPerSecond);
        var remaining = _remaining ??= BeginPass();
        do
        {
            if (_isStopped)
                return TimeSpan.Zero;
            if (remaining.Count == 0)
                return EndPass();
            var bytes = Math.Max(StepBytesMin, Step(remaining, budget - cost));
            _progress = _progress with { Bytes = _progress.Bytes + bytes };
            cost += bytes;
        } while (cost < budget && _failures == 0);

        if (_time.GetElapsedTime(_savedAt) >= SaveInterval)
            Save();

        // On a slow disk, pause as long as the job took, which leaves the disk to the clients half of the time.
        var retry = _failures > 0 ? ExponentialBackoff.Delay(RetryDelay, PauseMin, _failures) : TimeSpan.Zero;
        return new[] { DurationOf(cost), _time.GetElapsedTime(startedAt), retry }.Max();
    }

    /// <summary>
    /// Lists the logs that the pass has not reached. The state journal also has the replicas that are still opening.
    /// </summary>
    private Queue<RaftGroupId> BeginPass()
    {
        if (!_progress.IsInPass)
            _progress = new ScrubProgress(default, new LogIndex(1), 0, _progress.CompletedAtMs);
        _savedAt = _time.GetTimestamp();
        return new Queue<RaftGroupId>(
            _storage
                .Journal.ListReplicas()
                .Select(static replica => replica.Key)
                .Where(group => !group.IsForWitness && OrderOf(group).CompareTo(OrderOf(_progress.Group)) >= 0)
                .OrderBy(OrderOf)
        );
    }

    private TimeSpan EndPass()
    {
        _remaining = null;
        _progress = new ScrubProgress(
            default,
            LogIndex.Zero,
            _progress.Bytes,
            _time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        Volatile.Write(ref _completedAtMs, _progress.CompletedAtMs);
        Save();
        return TimeUntilPass();
    }

    /// <summary>Checks the next part of the first log in the queue, and returns the number of bytes.</summary>
    private long Step(Queue<RaftGroupId> remaining, long bytesMax)
    {
        var group = remaining.Peek();
        if (group != _progress.Group)
            _progress = _progress with { Group = group, Position = new LogIndex(1) };
        if (_current is null && _registry.Find(group) is { } found)
            _current = (found, found.Store.BeginScrub(_progress.Position));
        var step = default(ScrubStep);
        if (_current is var (replica, scrub))
        {
            step = scrub.Step(bytesMax);
            Volatile.Write(ref _checkedBytes, _checkedBytes + step.Bytes);
            if (IsConfirmedProblem(step))
            {
                scrub.SkipSegment();
                Report(replica, step);
            }

            _progress = _progress with { Position = scrub.Position };
            if (!scrub.IsDone)
                return step.Bytes;
        }

        (_current, _failures) = (null, 0);
        remaining.Dequeue();
        return step.Bytes;
    }

    /// <summary>Counts the failed reads of one entry. Returns true once its retries have failed too.</summary>
    private bool IsConfirmedProblem(in ScrubStep step)
    {
        _failures =
            step.IsIntact ? 0
            : step.Bytes > 0 ? 1
            : _failures + 1;
        if (_failures <= (step.ReadError is null ? 1 : ReadErrorRetries))
            return false;
        _failures = 0;
        return true;
    }

    /// <summary>The repair scans the whole segment, so one finding per segment is enough.</summary>
    private void Report(RaftReplica replica, in ScrubStep step)
    {
        if (step.Corruption is not { } corruption)
        {
            Log.ScrubSkippedSegment(_logger, replica.Log.Name, step.ReadError);
            return;
        }

        Volatile.Write(ref _corruptSegments, _corruptSegments + 1);
        replica.Log.ReportCorruption(corruption);
    }

    private void Save()
    {
        _savedAt = _time.GetTimestamp();
        _progress.Save(_storage.Directory.Disk);
    }

    private TimeSpan TimeUntilPass()
    {
        var intervalSeconds = _options.ScrubInterval.TotalSeconds;
        var pauseSeconds = Math.Min(DurationOf(_progress.Bytes).TotalSeconds * PausePerPass, intervalSeconds);
        var pausedSeconds = (_time.GetUtcNow().ToUnixTimeMilliseconds() - _progress.CompletedAtMs) / 1000.0;

        // If the wall clock was set back, the age of the last pass is unknown.
        var left = _progress.IsInPass || pausedSeconds < 0 ? 0 : pauseSeconds - pausedSeconds;
        return TimeSpan.FromSeconds(Math.Max(left, Math.Min(PauseMin.TotalSeconds, intervalSeconds)));
    }

    private TimeSpan DurationOf(long bytes) =>
        TimeSpan.FromSeconds(Math.Min((double)bytes / _options.ScrubBytesPerSecond, TimerMax.TotalSeconds));
}

using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Enforces retention on all partitions at an interval, and watches the wall clock that it depends on.
/// </summary>
/// <remarks>
/// The first check follows a whole interval of uptime, in which an operator can notice a wrong clock or keep data that
/// expired during the downtime. Runs that ended before their first check count towards that uptime.
/// </remarks>
internal sealed class RetentionCheck(
    ReplicaRegistry registry,
    ShareServices shares,
    ClockGuard clock,
    TimeSpan interval,
    IDisk disk,
    ILogger logger
)
{
    /// <summary>The interval while a disk lacks space, so that retention frees it promptly.</summary>
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromSeconds(5);

    /// <summary>The interval between saves of the running timers, and the least uptime before a check.</summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _calendar = shares.Calendar;
    private long _intervalTicks = interval.Ticks;
    private long _lastRun = shares.Calendar.GetTimestamp();
    private long _lastSave = shares.Calendar.GetTimestamp();
    private RetentionTimers _saved;

    /// <summary>The uptime that earlier runs have spent waiting for a check; null after the first check.</summary>
    private TimeSpan? _earlierUptime = TimeSpan.Zero;

    /// <summary>Thread-safe.</summary>
    internal TimeSpan Interval
    {
        get => new(Volatile.Read(ref _intervalTicks));
        set => Volatile.Write(ref _intervalTicks, value.Ticks);
    }

    /// <summary>Continues the timers of the previous run. Call before a partition opens. Blocks.</summary>
    internal void Restore()
    {
        _saved = RetentionTimers.Load(disk);
        var downtime = _calendar.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(_saved.SavedAtMs);
        if (downtime < ClockGuard.LargeJump)
            _earlierUptime = _saved.UncheckedUptime;
        clock.ResumePause(_saved.ClockJump, _saved.SteadyUptime, downtime);
        if (!clock.IsSteady)
            Log.ClockJumped(logger, clock.Deviation, clock.SettlingTime - clock.SteadyTime);
    }

    /// <summary>Blocks.</summary>
    internal void CheckClock()
    {
        var (deviation, wasSteady) = (clock.Deviation, clock.IsSteady);
        var isSteady = clock.Observe();
        SaveIfDue();
        if (isSteady == wasSteady)
            return;
        if (wasSteady)
            Log.ClockJumped(logger, deviation, clock.SettlingTime);
        else if (clock.IsTrusted)
            Log.ClockIsTrusted(logger, _calendar.GetUtcNow());
    }

    internal Task RunIfDueAsync(bool isAnyDiskFull, bool isAnyDiskLow)
    {
        var elapsed = _calendar.GetElapsedTime(_lastRun);
        var isDue = elapsed >= Interval || (elapsed >= SaveInterval && elapsed + _earlierUptime >= Interval);
        var isUrgent = isAnyDiskFull || (isAnyDiskLow && _earlierUptime is null);
        if (!isDue && (!isUrgent || elapsed < UrgentInterval))
            return Task.CompletedTask;
        (_lastRun, _earlierUptime) = (_calendar.GetTimestamp(), null);
        return RunAsync();
    }

    /// <summary>Completes when the trims are committed. Thread-safe.</summary>
    internal Task RunAsync()
    {
        var waitsForGroups = registry.Partitions.ToLookup(static partition =>
            partition.Settings.ShareRetention != ShareRetention.Delete && partition.Status.CanServe
        );
        return Task.WhenAll(
            EnforceAsync(waitsForGroups[false], readers: null),
            EnforceOnQueuesAsync([.. waitsForGroups[true]])
        );
    }

    /// <summary>Saves the timers at an interval, and at once when the clock jumps or a timer ends.</summary>
    private void SaveIfDue()
    {
        var timers = new RetentionTimers(
            _calendar.GetUtcNow().ToUnixTimeMilliseconds(),
            _earlierUptime + _calendar.GetElapsedTime(_lastRun) ?? TimeSpan.Zero,
            !clock.IsSteady && clock.Deviation > TimeSpan.Zero ? clock.Deviation : TimeSpan.Zero,
            clock.SteadyTime
        );
        var isDue = timers.IsRunning
            ? _calendar.GetElapsedTime(_lastSave) >= SaveInterval
                || (timers.ClockJump - _saved.ClockJump).Duration() > SaveInterval
            : _saved.IsRunning;
        if (isDue && timers.TrySave(disk))
            (_saved, _lastSave) = (timers, _calendar.GetTimestamp());
    }

    private static Task EnforceAsync(IEnumerable<Partition> partitions, ILookup<RaftGroupId, string>? readers) =>
        Task.WhenAll(
            partitions.Select(partition =>
            {
                partition.Shares.SetReaders(readers?[partition.Id]);
                return partition.EnforceRetentionAsync();
            })
        );

    private async Task EnforceOnQueuesAsync(List<Partition> partitions)
    {
        var readers = Enumerable.Empty<string>().ToLookup(static _ => default(RaftGroupId));
        if (partitions.Count > 0 && shares.Host is IShareReaderLookup lookup)
        {
            readers = await lookup.FindReadersAsync(partitions.ConvertAll(static partition => partition.Id));
            if (readers is null)
                ShareLog.RetentionPostponed(logger, partitions.Count);
        }

        await EnforceAsync(partitions, readers);
    }
}

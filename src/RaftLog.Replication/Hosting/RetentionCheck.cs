using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares.Delivery;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Enforces retention on all partitions at an interval, and watches the wall clock that it depends on.
/// </summary>
internal sealed class RetentionCheck(
    ReplicaRegistry registry,
    ShareServices shares,
    ClockGuard clock,
    TimeSpan interval,
    ILogger logger
)
{
    /// <summary>The interval while the disk is full, so that lowering retention frees space promptly.</summary>
    private static readonly TimeSpan FullDiskInterval = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _calendar = shares.Calendar;
    private long _intervalTicks = interval.Ticks;
    private long _lastRun = shares.Calendar.GetTimestamp();

    /// <summary>Thread-safe.</summary>
    internal TimeSpan Interval
    {
        get => new(Volatile.Read(ref _intervalTicks));
        set => Volatile.Write(ref _intervalTicks, value.Ticks);
    }

    internal void CheckClock()
    {
        var (deviation, wasTrusted) = (clock.Deviation, clock.IsTrusted);
        if (clock.Observe() == wasTrusted)
            return;
        if (wasTrusted)
            Log.ClockJumped(logger, deviation, clock.SettlingTime);
        else
            Log.ClockIsTrusted(logger, _calendar.GetUtcNow());
    }

    internal Task RunIfDueAsync(bool isDiskFull)
    {
        var elapsed = _calendar.GetElapsedTime(_lastRun);
        if (elapsed < Interval && (!isDiskFull || elapsed < FullDiskInterval))
            return Task.CompletedTask;
        _lastRun = _calendar.GetTimestamp();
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

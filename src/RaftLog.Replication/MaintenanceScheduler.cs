using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Partitions.Delivery;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Shares;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Runs the broker's periodic maintenance: disk space and clock checks, retention, compaction and reopening replicas. A
/// timer starts each round on an I/O thread, because rounds may block. Rounds never overlap.
/// </summary>
internal sealed class MaintenanceScheduler : IIoJob, IDisposable
{
    /// <summary>
    /// The retention interval while the disk is full, so that lowering retention frees space promptly.
    /// </summary>
    private static readonly TimeSpan FullDiskRetentionInterval = TimeSpan.FromSeconds(5);

    /// <summary>Each multiple of this many partitions adds a round between the checks that can wait.</summary>
    private const int PartitionsPerRound = 5000;

    private readonly ReplicationHost _host;
    private readonly ReplicationEnvironment _environment;
    private readonly ReplicationServices _services;
    private readonly PartitionServices _shared;
    private readonly ILogger _logger;
    private readonly DiskSpaceMonitor _space;
    private readonly ClockGuard _clock;
    private readonly ITimer _timer;
    private readonly IoLock _round = new();
    private long _lastRetention;
    private long _lastCheckpoint;
    private int _isRunning;
    private int _roundsSinceScan;

    internal MaintenanceScheduler(
        ReplicationHost host,
        ReplicationEnvironment environment,
        ReplicationServices services,
        PartitionServices shared,
        ILogger logger
    )
    {
        (_host, _environment, _services, _shared, _logger) = (host, environment, services, shared, logger);
        _space = new DiskSpaceMonitor(environment.Options.FreeDiskBytesMin);
        _clock = new ClockGuard(
            services.Calendar,
            environment.Options.ClockDeviationMax,
            environment.Options.ClockSettlingTime
        );
        _lastRetention = services.Calendar.GetTimestamp();
        _lastCheckpoint = environment.Time.GetTimestamp();
        var interval = environment.Options.MaintenanceInterval;
        _timer = environment.Time.CreateTimer(
            static scheduler => ((MaintenanceScheduler)scheduler!).StartRound(),
            this,
            interval,
            interval
        );
    }

    public void Dispose() => _timer.Dispose();

    /// <inheritdoc/>
    public void Run()
    {
        try
        {
            _ = DoRound();
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <summary>
    /// Runs a round immediately, for tests. Completes when the round has ended and its retention trims are committed.
    /// </summary>
    internal Task RunAsync()
    {
        var done = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isQueued = _environment.Io.TryRun(
            new DelegateIoJob(() =>
            {
                var retention = Task.CompletedTask;
                try
                {
                    retention = DoRound();
                }
                finally
                {
                    done.TrySetResult(retention);
                }
            })
        );
        return isQueued ? done.Task.Unwrap() : Task.CompletedTask;
    }

    /// <summary>Runs retention on all partitions. Completes when the trims are committed.</summary>
    internal Task EnforceRetentionAsync()
    {
        var waitsForGroups = _host.Partitions.ToLookup(static partition =>
            partition.Settings.ShareRetention != ShareRetention.Delete && partition.Status.CanServe
        );
        return Task.WhenAll(
            EnforceRetentionAsync(waitsForGroups[false], readers: null),
            EnforceQueueRetentionAsync([.. waitsForGroups[true]])
        );
    }

    private static Task EnforceRetentionAsync(
        IEnumerable<Partition> partitions,
        ILookup<RaftGroupId, string>? readers
    ) =>
        Task.WhenAll(
            partitions.Select(partition =>
            {
                partition.Shares.SetReaders(readers?[partition.Id]);
                return partition.EnforceRetentionAsync();
            })
        );

    private async Task EnforceQueueRetentionAsync(List<Partition> partitions)
    {
        var readers = Enumerable.Empty<string>().ToLookup(static _ => default(RaftGroupId));
        if (partitions.Count > 0 && _shared.ShareHost is IShareReaderLookup shares)
        {
            readers = await shares.FindReadersAsync(partitions.ConvertAll(static partition => partition.Id));
            if (readers is null)
                ShareLog.RetentionPostponed(_logger, partitions.Count);
        }

        await EnforceRetentionAsync(partitions, readers);
    }

    private Task DoRound()
    {
        using (_round.EnterScope())
        {
            var scansPartitions = ++_roundsSinceScan > _host.PartitionCount / PartitionsPerRound;
            CheckDiskSpace(scansPartitions);
            CheckClock();
            if (scansPartitions)
                ScanPartitions();
            TickLogs(_services.Calendar.GetUtcNow().ToUnixTimeMilliseconds());
            _environment.Wal?.Maintain();
            WriteCheckpointWhenDue();
            _host.ScheduleDueReopens();
            _host.RetryDeletions();
            TickTiering();
            var sinceRetention = _services.Calendar.GetElapsedTime(_lastRetention);
            if (
                sinceRetention < _host.RetentionInterval
                && (_space.AcceptsProduces || sinceRetention < FullDiskRetentionInterval)
            )
                return Task.CompletedTask;
            _lastRetention = _services.Calendar.GetTimestamp();
            return EnforceRetentionAsync();
        }
    }

    /// <summary>Triggers background fsyncs of entries acknowledged from memory.</summary>
    private void TickLogs(long nowMs)
    {
        foreach (var (log, _) in _services.MemoryModeLogs)
            log.Tick(nowMs);
    }

    private void ScanPartitions()
    {
        _roundsSinceScan = 0;
        _host.CountProducers();
        _host.Cleaner.RunMaintenance();
    }

    private void TickTiering()
    {
        const int LowDiskPercent = 10;
        if (_environment.Remote is not { } remote)
            return;
        remote.Tick();
        var isDiskLow = _host.Space is { } space && space.Free < space.Total / 100 * LowDiskPercent;
        foreach (var partition in _host.Partitions)
            partition.Tiering.Tick(isDiskLow);
    }

    private void StartRound()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) != 0)
            return;
        if (!_environment.Io.TryRun(this))
            Volatile.Write(ref _isRunning, 0);
    }

    /// <summary>
    /// Writes the recovery checkpoint, which records the flushed positions where recovery starts. Best effort.
    /// </summary>
    private void WriteCheckpointWhenDue()
    {
        if (_environment.Checkpoint is not { } checkpoint)
            return;
        if (_environment.Time.GetElapsedTime(_lastCheckpoint) < _environment.Options.CheckpointInterval)
            return;
        _lastCheckpoint = _environment.Time.GetTimestamp();
        if (!_host.HaveLogsGrown(checkpoint))
            return;
        try
        {
            checkpoint.Write(_host.TakeCheckpoints(), clean: false);
        }
        catch (DiskException)
        {
            // Ignored: the same disk fault also fails log writes, which report it.
        }
    }

    private void CheckDiskSpace(bool retriesWrites)
    {
        DiskSpace space;
        try
        {
            space = _environment.Directory.Disk.GetSpace();
        }
        catch (DiskException)
        {
            // Writes report disk faults. Unknown free space is no reason to reject writes.
            return;
        }

        // Refill the disk reserve before produces resume, but leave some free space for consumer offset commits.
        var freeMin = _space.RejectBelow(space.Total);
        space = space with { Free = space.Free - _environment.Directory.Reserve.Refill(space.Free - (freeMin / 2)) };
        _services.SetDiskHeadroom(space.IsKnown ? space.Free - freeMin : long.MaxValue);
        _host.Space = space;
        if (_space.Observe(space))
        {
            _services.RejectsWrites = !_space.AcceptsProduces;
            if (_services.RejectsWrites)
                _host.ReconsiderLeading();
            if (_space.AcceptsProduces)
                Log.DiskReserveRestored(_logger, space.Free);
            else
                Log.DiskReserveReached(_logger, space.Free, freeMin);
        }

        // Retry even while produces are rejected: a stalled follower must catch up before it can apply the trim that
        // frees more space.
        if (retriesWrites && space.Free >= freeMin / 4)
            _host.RetryAfterDiskFull();
    }

    private void CheckClock()
    {
        var deviation = _clock.Deviation;
        var isTrusted = _clock.Observe();
        if (isTrusted == _services.IsClockTrusted)
            return;
        _services.IsClockTrusted = isTrusted;
        if (isTrusted)
            Log.ClockIsTrusted(_logger, _services.Calendar.GetUtcNow());
        else
            Log.ClockJumped(_logger, deviation, _clock.SettlingTime);
    }
}

using Microsoft.Extensions.Time.Testing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>A log with a backlog beside a low-volume log. Only fsyncs and the test advance the clock.</summary>
public sealed class LogFsyncPacerTests
{
    private const int Large = 1 << 20;

    private readonly FakeTimeProvider _clock = new();
    private readonly SimulatedDisk _disk = new(1);
    private readonly ManualFlushScheduler _flusher;
    private readonly LogHarness _greedy;
    private readonly LogHarness _modest;
    private TimeSpan _modestSync = TimeSpan.FromMilliseconds(0.2);
    private int _syncs;
    private int _slices;

    public LogFsyncPacerTests()
    {
        _flusher = new() { FsyncScheduler = new FsyncScheduler(_clock, () => _slices++) };
        _greedy = new(_disk, new LogOptions(), scheduler: _flusher);
        _modest = new(
            new SimulatedDisk(2) { BeforeChange = (operation, _) => Pass(operation, _modestSync) },
            new LogOptions(),
            scheduler: _flusher
        );
        _disk.BeforeChange = (operation, _) => _syncs += Pass(operation, TimeSpan.FromMilliseconds(10));
        SyncsOf(_greedy, Large / 8);
    }

    [Fact]
    public void A_backlog_is_synced_in_slices_only_while_a_low_volume_log_is_written()
    {
        Assert.Equal(1, SyncsOf(_greedy, Large));

        SyncsOf(_modest, 100);
        Assert.Equal(4, SyncsOf(_greedy, Large));

        _clock.Advance(FsyncScheduler.LowVolumeWindow);
        Assert.Equal(1, SyncsOf(_greedy, Large));
        Assert.Equal(4, _slices);
    }

    [Fact]
    public void A_small_batch_between_large_batches_does_not_make_a_log_low_volume()
    {
        SyncsOf(_greedy, 100);

        Assert.Equal(1, SyncsOf(_greedy, Large));
    }

    [Fact]
    public void A_log_without_priority_does_not_slow_other_logs()
    {
        SyncsOf(
            new LogHarness(new SimulatedDisk(3), new LogOptions { HasFsyncPriority = false }, scheduler: _flusher),
            100
        );

        Assert.Equal(1, SyncsOf(_greedy, Large));
    }

    [Fact]
    public void Slices_grow_on_a_disk_where_small_syncs_are_slow_too()
    {
        _modestSync = TimeSpan.FromMilliseconds(8);

        var syncs = Enumerable.Range(0, 12).Select(_ => SyncsOf(_modest, 100) + SyncsOf(_greedy, Large)).ToList();

        Assert.Equal((4, 1), (syncs[0], syncs[^1]));
    }

    [Theory]
    [InlineData(CrashMode.LosingAllUnsynced)]
    [InlineData(CrashMode.Random)]
    public void A_power_cut_between_slices_loses_no_acknowledged_entry(CrashMode mode)
    {
        SyncsOf(_modest, 100);
        List<(SimulatedDisk Disk, int Acknowledged)> moments = [];
        void Remember() => moments.Add((_disk.Clone(), (int)_greedy.Reports[^1].Index.Value));
        _disk.BeforeChange = (_, _) => Remember();

        SyncsOf(_greedy, 100, 300_001, 7, 800_003, 50, 500_000);
        Remember();

        var written = _greedy.Contents();
        Assert.Equal([1, 5, 7], moments.Select(static moment => moment.Acknowledged).Distinct());
        foreach (var (disk, acknowledged) in moments)
        {
            disk.BeforeChange = null;
            disk.Crash(mode);
            var found = new LogHarness(disk, new LogOptions()).Contents();
            Assert.InRange(found.Count, acknowledged, written.Count);
            Assert.True(found.SequenceEqual(written.Take(found.Count)));
        }
    }

    [Fact]
    public void A_hung_fsync_of_a_low_volume_log_does_not_stop_a_backlog()
    {
        SyncsOf(_modest, 100);
        _flusher.FsyncScheduler!.BeginLowVolumeSync();

        Assert.Equal(4, SyncsOf(_greedy, Large));
        Assert.Equal(2, _greedy.Log.AckableIndex.Value);
    }

    [Fact]
    public void A_failed_fsync_of_a_slice_fails_the_log()
    {
        SyncsOf(_modest, 100);
        _disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Skip: 1) { Failure = DiskFailure.Full });

        SyncsOf(_greedy, Large);

        Assert.Single(_greedy.Failures);
        Assert.Equal(1, _greedy.Log.AckableIndex.Value);
    }

    [Fact]
    public void A_disk_that_fills_between_slices_gets_the_whole_batch_when_it_has_room()
    {
        SyncsOf(_modest, 100);
        _disk.CapacityBytes = _disk.UsedBytes + (Large / 2);
        SyncsOf(_greedy, Large);
        Assert.Equal(1, _greedy.Log.AckableIndex.Value);

        _disk.CapacityBytes = null;
        _greedy.Log.RetryAfterDiskFull();
        _flusher.FlushAll();

        var written = _greedy.Contents();
        _disk.Crash(CrashMode.LosingAllUnsynced);
        Assert.Equal([true, false], _greedy.DiskFullReports);
        Assert.True(written.SequenceEqual(new LogHarness(_disk, new LogOptions()).Contents()));
    }

    /// <summary>
    /// Writes batches of these sizes together, and returns the number of fsyncs of the backlogged log.
    /// </summary>
    private int SyncsOf(LogHarness log, params int[] sizes)
    {
        _syncs = 0;
        foreach (var size in sizes)
            log.AppendData(term: 1, valueBytes: size, fill: (byte)(size % 251));
        log.Log.WriteAppended();
        _flusher.FlushAll();
        return _syncs;
    }

    private int Pass(DiskOperation operation, TimeSpan ofSync)
    {
        if (operation != DiskOperation.SyncData)
            return 0;
        _clock.Advance(ofSync);
        return 1;
    }
}

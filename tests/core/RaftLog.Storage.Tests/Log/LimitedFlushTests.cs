using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Tests.Log;

/// <summary>A log whose backlog is larger than one flush may write.</summary>
public sealed class LimitedFlushTests
{
    private const int Large = 1 << 20;

    private readonly SimulatedDisk _disk = new(1);
    private readonly ManualFlushScheduler _flusher = new() { FlushBytesMax = 2 * Large };
    private readonly LogHarness _log;

    public LimitedFlushTests()
    {
        _log = new(_disk, new LogOptions(), scheduler: _flusher);
        Append(100);
        _flusher.FlushAll();
    }

    [Fact]
    public void Each_flush_acknowledges_a_part_of_the_backlog()
    {
        Append(Large, Large, Large, Large, Large);

        List<long> acknowledged = [];
        while (_flusher.FlushOne())
            acknowledged.Add(_log.Log.AckableIndex.Value);

        Assert.Equal([3, 5, 6], acknowledged);
    }

    [Theory]
    [InlineData(CrashMode.LosingAllUnsynced)]
    [InlineData(CrashMode.Random)]
    public void A_power_cut_between_the_flushes_loses_no_acknowledged_entry(CrashMode mode)
    {
        List<(SimulatedDisk Disk, int Acknowledged)> moments = [];
        void Remember() => moments.Add((_disk.Clone(), (int)_log.Reports[^1].Index.Value));
        _disk.BeforeChange = (_, _) => Remember();

        Append(100, Large, 7, Large, 50, Large);
        _flusher.FlushAll();
        Remember();

        var written = _log.Contents();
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
    public void A_failed_fsync_of_a_later_part_fails_the_log()
    {
        _disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Skip: 1) { Failure = DiskFailure.Full });

        Append(Large, Large, Large);
        _flusher.FlushAll();

        Assert.Single(_log.Failures);
        Assert.Equal(3, _log.Log.AckableIndex.Value);
    }

    [Fact]
    public void A_disk_that_fills_between_the_flushes_gets_the_rest_when_it_has_room()
    {
        _disk.CapacityBytes = _disk.UsedBytes + (5 * Large / 2);
        Append(Large, Large, Large);
        _flusher.FlushAll();
        Assert.Equal(3, _log.Log.AckableIndex.Value);

        _disk.CapacityBytes = null;
        _log.Log.RetryAfterDiskFull();
        _flusher.FlushAll();

        var written = _log.Contents();
        _disk.Crash(CrashMode.LosingAllUnsynced);
        Assert.Equal(4, _log.Log.AckableIndex.Value);
        Assert.Equal([true, false], _log.DiskFullReports);
        Assert.True(written.SequenceEqual(new LogHarness(_disk, new LogOptions()).Contents()));
    }

    private void Append(params int[] sizes)
    {
        foreach (var size in sizes)
            _log.AppendData(term: 1, valueBytes: size, fill: (byte)(size % 251));
        _log.Log.WriteAppended();
    }
}

using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

public sealed class SegmentHandleCacheTests
{
    private readonly SimulatedDisk _disk = new(1);
    private readonly SegmentHandleCache _cache;

    public SegmentHandleCacheTests()
    {
        _cache = new SegmentHandleCache(_disk, capacity: 1);
        _disk.CreateDirectory("p");
        _disk.SyncDirectory("");
    }

    [Fact]
    public void A_dirty_file_is_durable_once_it_is_evicted()
    {
        using var evicted = Create("p/a.log", 7);
        Create("p/b.log", 0).Dispose();
        _disk.Inject(new SimulatedFault(DiskOperation.Open) { Failure = DiskFailure.Resources });

        evicted.SyncData();

        _disk.HealFaults();
        _disk.Crash(CrashMode.LosingAllUnsynced);
        using var reopened = _disk.Open("p/a.log", DiskOpenMode.Read);
        Assert.Equal(7, FirstByte(reopened));
    }

    [Fact]
    public void A_failed_fsync_at_eviction_fails_the_owner_and_not_the_evicting_caller()
    {
        using var evicted = Create("p/a.log", 7);
        _disk.Inject(new SimulatedFault(DiskOperation.SyncData, "a.log"));

        using var other = Create("p/b.log", 0);
        other.SyncData();
        evicted.Write([8], 1);

        Assert.True(FailedSync.IsMarked(_disk, "p/a.log"));
        Assert.Equal(DiskFailure.Io, Assert.Throws<DiskException>(evicted.SyncData).Failure);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("replace")]
    [InlineData("rename folder")]
    public void An_evicted_file_stays_readable_when_its_name_changes(string change)
    {
        using var evicted = Create("p/a.log", 7);
        Create("p/b.log", 9).Dispose();

        if (change == "delete")
            _cache.DeleteFile("p/a.log");
        else if (change == "replace")
            _cache.Rename("p/b.log", "p/a.log");
        else
            _cache.Rename("p", "q");
        Create("c.log", 0).Dispose();

        Assert.Equal(7, FirstByte(evicted));
    }

    [Fact]
    public void A_failed_reopen_can_be_retried()
    {
        using var evicted = Create("p/a.log", 7);
        using var other = Create("p/b.log", 0);
        _disk.Inject(new SimulatedFault(DiskOperation.Open) { Failure = DiskFailure.Resources });

        Assert.Equal(DiskFailure.Resources, Assert.Throws<DiskException>(() => FirstByte(evicted)).Failure);
        Assert.Equal((7, 1), (FirstByte(evicted), _cache.OpenCount));
    }

    [Fact]
    public void Concurrent_writers_share_few_descriptors()
    {
        var cache = new SegmentHandleCache(new MemoryDisk(), capacity: 2);
        var files = Enumerable.Range(0, 8).Select(i => cache.Open($"{i}.log", DiskOpenMode.CreateNew)).ToList();
        Assert.Equal((2, 6), (cache.OpenCount, cache.Evictions));

        Parallel.For(0, files.Count, i =>
        {
            for (var round = 0; round < 1000; round++)
            {
                files[i].Write([(byte)(i + round)], 0);
                _ = files[(i + round) % files.Count].Length;
                Assert.Equal((byte)(i + round), FirstByte(files[i]));
            }
        });

        files.ForEach(file => file.Dispose());
        Assert.Equal(0, cache.OpenCount);
    }

    [Fact]
    public void A_log_with_one_descriptor_survives_rolls_a_truncation_and_a_power_cut()
    {
        var log = new LogHarness(_cache, tailBytes: 0);
        for (var i = 1; i <= 12; i++)
        {
            log.AppendData(term: 1, fill: (byte)i);
            if (i % 3 == 0)
                log.Roll();
            if (i == 10)
                log.Log.TruncateFrom(new(8));
            log.Flush();
            Create($"p/{i}.log", 0).Dispose();
        }

        var written = log.Contents();
        _disk.Crash(CrashMode.LosingAllUnsynced);

        Assert.Equal(9, written.Count);
        Assert.Equal(written, new LogHarness(_disk).Contents());
    }

    [Fact]
    public void The_cache_halves_when_descriptors_run_out_and_grows_back_with_use()
    {
        var cache = new SegmentHandleCache(_disk, capacity: 8);
        var files = Enumerable.Range(0, 8).Select(i => cache.Open($"p/{i}.log", DiskOpenMode.CreateNew)).ToList();
        _disk.Inject(new SimulatedFault(DiskOperation.Open) { Failure = DiskFailure.Resources });

        Assert.Throws<DiskException>(() => cache.Open("p/other", DiskOpenMode.CreateNew));

        Assert.Equal(4, cache.OpenCount);
        for (var i = 0; i < 1000; i++)
            files[i % files.Count].Write([1], 0);
        Assert.Equal(8, cache.OpenCount);
        files.ForEach(static file => file.Dispose());
    }

    private IDiskFile Create(string path, byte value)
    {
        var file = _cache.Open(path, DiskOpenMode.CreateNew);
        _cache.SyncDirectory(DiskPath.DirectoryOf(path));
        file.Write([value], 0);
        return file;
    }

    private static byte FirstByte(IDiskFile file)
    {
        var buffer = new byte[1];
        Assert.Equal(1, file.Read(buffer, 0));
        return buffer[0];
    }
}

using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.Storage.Tests.Disks;

namespace RaftLog.Storage.Tests.Node;

public sealed class WriteStallPredictorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private long _now = 1;

    private string Counters => Path.Combine(_folder.Path, "vmstat");

    [Fact]
    public void Pumps_write_until_a_thread_waits_for_the_disk_for_long()
    {
        var pace = new WriteStallPredictor(new DirtyPages(Counters), () => _now, threads: 2);
        pace.FlushStarted(1);
        _now += 249;
        Assert.True(pace.IsFast());

        _now += 10;
        Assert.False(pace.IsFast());
        pace.FlushEnded(1);
        Assert.True(pace.IsFast());
    }

    [Fact]
    public void A_blocked_write_disables_pump_writes_for_a_second()
    {
        var pace = new WriteStallPredictor(new DirtyPages(Counters), () => _now, threads: 1);
        pace.RecordWrite(TimeSpan.FromMilliseconds(1));
        Assert.True(pace.IsFast());

        pace.RecordWrite(TimeSpan.FromMilliseconds(60));
        Assert.False(pace.IsFast());
        _now += 1000;
        Assert.True(pace.IsFast());
    }

    [Theory]
    [InlineData(50, 49, true)]
    [InlineData(50, 50, false)]
    [InlineData(100, 0, false)]
    public void Pumps_stop_writing_before_Linux_makes_writers_sleep(int dirty, int underWay, bool isFast)
    {
        File.WriteAllText(
            Counters,
            $"nr_free_pages 9\nnr_dirty {dirty}\nnr_writeback {underWay}\nnr_dirty_threshold 200\nnr_dirty_background_threshold 100\nlast 1\n"
        );

        Assert.Equal(isFast, new WriteStallPredictor(new DirtyPages(Counters), () => _now, threads: 1).IsFast());
    }

    [Fact]
    public void The_kernels_own_counters_can_be_read()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux has them.");
        Assert.True(DirtyPages.TryRead("/proc/vmstat", out var waiting, out var limit));
        Assert.True(waiting >= 0 && limit > 0);
    }

    public void Dispose() => _folder.Dispose();
}

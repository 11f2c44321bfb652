using RaftLog.PeerProtocol;
using RaftLog.Replication.Replicas.Disks;

namespace RaftLog.Replication.Tests.Replicas;

/// <summary>The verdict on a disk that completes its probes, but not its appends.</summary>
public sealed class DiskMonitorTests
{
    private static readonly NodeId[] Peers = [new(2), new(3)];

    private readonly DiskMonitor _monitor = new(new() { SlowDiskThreshold = TimeSpan.FromSeconds(5) }, probe: null);

    [Theory]
    [InlineData(0, 0, DiskState.Failed)]
    [InlineData(0, 1, DiskState.Failed)]
    [InlineData(0, 4, DiskState.Slow)]
    [InlineData(60, 60, DiskState.Slow)]
    public void A_leaders_wait_is_compared_with_the_slower_half_of_the_peers(int first, int second, DiskState expected)
    {
        _monitor.RecordPeer(Peers[0], new(DiskState.Healthy, TimeSpan.FromSeconds(first)));
        _monitor.RecordPeer(Peers[1], new(DiskState.Healthy, TimeSpan.FromSeconds(second)));

        Wait(seconds: 6, isLeader: true);

        Assert.Equal(expected, _monitor.Report.State);
        Assert.Equal(expected == DiskState.Failed, _monitor.Failed.IsCompleted);
    }

    [Fact]
    public void The_backlog_of_a_follower_is_reported_but_is_no_failure()
    {
        Wait(seconds: 30, isLeader: false);

        Assert.Equal(DiskState.Healthy, _monitor.Report.State);
        Assert.InRange(_monitor.Report.Latency.TotalSeconds, 29, 30);
    }

    [Fact]
    public void A_failed_disk_recovers_only_once_it_keeps_up_as_a_follower()
    {
        Wait(seconds: 6, isLeader: true);

        Wait(seconds: 60, isLeader: false);
        Assert.True(_monitor.IsFailed);
        for (var append = 0; append < 11; append++)
            Wait(seconds: 1, isLeader: false);

        Assert.Equal(DiskState.Healthy, _monitor.Report.State);
        Assert.False(_monitor.Failed.IsCompleted);
    }

    private void Wait(int seconds, bool isLeader)
    {
        var since = _monitor.Now;
        for (var tick = 0; tick < seconds * 20; tick++)
        {
            _monitor.RecordWait(since, isLeader);
            _monitor.Tick(Peers);
        }
    }
}

using Microsoft.Extensions.Time.Testing;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Node;

/// <summary>Logs with endless backlogs, on a disk that has a queue, a bandwidth and a fixed fsync time.</summary>
public sealed class FlushWindowTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PriorityQueue<Backlog, DateTimeOffset> _running = new();
    private TimeSpan _target = TimeSpan.FromMilliseconds(20);
    private DateTimeOffset _busyUntil;

    private FlushWindow Window => field ??= new(_time, _target);

    [Theory]
    [InlineData(125, 1)]
    [InlineData(500, 0.2)]
    [InlineData(1000, 5)]
    [InlineData(4000, 0.05)]
    [InlineData(100, 15)]
    public void The_disk_stays_busy_with_a_short_queue(int megabytesPerSecond, double fsyncMs)
    {
        var (share, queueMax) = Run(megabytesPerSecond, fsyncMs);

        Assert.InRange(share, 0.9, 1.05);
        AssertShort(queueMax, megabytesPerSecond);
    }

    [Fact]
    public void A_shorter_target_shortens_the_queue()
    {
        _target = TimeSpan.FromMilliseconds(3);

        Assert.InRange(Run(500, 0.2).QueueMax, TimeSpan.Zero, 2 * _target);
    }

    [Fact]
    public void The_window_shrinks_when_the_disk_becomes_slower()
    {
        Run(2000, 1);

        AssertShort(Run(200, 1).QueueMax, 200);
    }

    [Fact]
    public void Fsyncs_above_the_target_still_cover_the_smallest_window()
    {
        var bytesPerSecond = Run(1000, fsyncMs: 40).Share * 1e9;

        Assert.InRange(bytesPerSecond, 0.9 * Window.BytesMin / 0.04, Window.BytesMin / 0.04);
    }

    [Fact]
    public void Flushes_that_do_not_use_the_window_do_not_enlarge_it()
    {
        var log = new Backlog { BacklogBytes = FlushWindow.LargeBytesMin };
        for (var i = 0; i < 100; i++)
        {
            Window.Enter(log, hasWaited: false);
            Window.Leave(log);
        }

        Assert.Equal(Window.BytesMin / 2, Window.FlushBytesMax);
    }

    private void AssertShort(TimeSpan queue, int megabytesPerSecond)
    {
        var smallest = TimeSpan.FromMicroseconds(Window.BytesMin / megabytesPerSecond);
        Assert.InRange(queue, TimeSpan.Zero, 2 * (smallest > _target ? smallest : _target));
    }

    /// <summary>Returns the used share of the bandwidth and the longest queue, after the window has settled.</summary>
    private (double Share, TimeSpan QueueMax) Run(int megabytesPerSecond, double fsyncMs)
    {
        var period = TimeSpan.FromSeconds(5);
        var from = _time.GetUtcNow() + period;
        var (busy, queueMax) = (TimeSpan.Zero, TimeSpan.Zero);
        for (var now = _time.GetUtcNow(); now < from + period; now = _time.GetUtcNow())
        {
            while (Window.HasRoom)
            {
                var (log, transfer) = (
                    new Backlog(),
                    TimeSpan.FromMicroseconds(Window.FlushBytesMax / megabytesPerSecond)
                );
                Window.Enter(log, hasWaited: true);
                _busyUntil = (_busyUntil > now ? _busyUntil : now) + transfer;
                _running.Enqueue(log, _busyUntil + TimeSpan.FromMilliseconds(fsyncMs));
                if (now >= from)
                    (busy, queueMax) = (busy + transfer, _busyUntil - now > queueMax ? _busyUntil - now : queueMax);
            }

            Assert.True(_running.TryDequeue(out var finished, out var at));
            _time.SetUtcNow(at);
            Window.Leave(finished);
        }

        return (busy / period, queueMax);
    }

    private sealed class Backlog : IFlushable
    {
        public FlushPriority Priority => FlushPriority.Ordinary;

        public long BacklogBytes { get; init; } = long.MaxValue;

        public bool Flush() => true;
    }
}

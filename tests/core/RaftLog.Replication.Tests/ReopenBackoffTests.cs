using Microsoft.Extensions.Time.Testing;
using RaftLog.Replication.Hosting;

namespace RaftLog.Replication.Tests;

public class ReopenBackoffTests
{
    private static readonly RaftGroupId Replica = new(Guid.NewGuid(), 0);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void The_delay_doubles_up_to_five_minutes_while_the_disk_keeps_failing()
    {
        var pauses = new ReopenBackoff(_time);
        var seconds = new List<double>();
        for (var i = 0; i < 10; i++)
        {
            var pause = pauses.Next(Replica);
            seconds.Add(pause.TotalSeconds);
            _time.Advance(pause);
        }

        Assert.Equal([2, 4, 8, 16, 32, 64, 128, 256, 300, 300], seconds);
    }

    [Fact]
    public void The_backoff_resets_after_a_long_time_without_failures()
    {
        var pauses = new ReopenBackoff(_time);
        for (var i = 0; i < 10; i++)
            _time.Advance(pauses.Next(Replica));

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(TimeSpan.FromSeconds(2), pauses.Next(Replica));
    }
}

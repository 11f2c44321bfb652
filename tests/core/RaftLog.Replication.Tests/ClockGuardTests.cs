using Microsoft.Extensions.Time.Testing;

namespace RaftLog.Replication.Tests;

public class ClockGuardTests
{
    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(10);

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly SplitClock _clock;
    private readonly ClockGuard _guard;

    public ClockGuardTests()
    {
        _clock = new SplitClock(_time);
        _guard = new ClockGuard(_clock, TimeSpan.FromMinutes(10), Settling);
    }

    [Theory]
    [InlineData(3650, 24 * 60)]
    [InlineData(1.1, 24 * 60)]
    [InlineData(0.9, 10)]
    [InlineData(-3650, 10)]
    public void A_clock_that_jumped_forward_is_trusted_after_one_stable_day(double days, int minutes)
    {
        Jump(TimeSpan.FromDays(days));
        Assert.False(_guard.Observe());
        Pass(TimeSpan.FromMinutes(minutes) - TimeSpan.FromSeconds(1));
        Assert.False(_guard.Observe());
        Pass(TimeSpan.FromSeconds(1));
        Assert.True(_guard.Observe());

        Jump(TimeSpan.FromMinutes(5));
        Assert.True(_guard.Observe());
        Jump(TimeSpan.FromDays(days));
        Assert.False(_guard.Observe());
    }

    [Fact]
    public void A_clock_that_returns_to_the_expected_time_is_trusted_immediately()
    {
        Jump(TimeSpan.FromDays(9));
        Assert.False(_guard.Observe());
        Jump(TimeSpan.FromDays(-9));
        Assert.True(_guard.Observe());
    }

    [Fact]
    public void A_clock_that_goes_on_jumping_is_not_trusted()
    {
        for (var i = 0; i < 20; i++)
        {
            Jump(TimeSpan.FromHours(1));
            Assert.False(_guard.Observe());
            Pass(Settling - TimeSpan.FromMinutes(1));
            Assert.False(_guard.Observe());
        }
    }

    private void Jump(TimeSpan by) => _clock.WallOffset += by;

    private void Pass(TimeSpan time) => _time.Advance(time);
}

using Microsoft.Extensions.Time.Testing;
using RaftLog.Net.Polling;

namespace RaftLog.Server.Tests.Net;

public sealed class PollModerationTests
{
    private const ulong ManySockets = 0xFFFF;

    private static readonly TimeSpan RoundTime = TimeSpan.FromMicroseconds(500);

    private readonly FakeTimeProvider _time = new();
    private readonly PollModeration _moderation;
    private TimeSpan _queued;

    public PollModerationTests() => _moderation = new PollModeration(_time, () => _queued);

    [Theory]
    [InlineData(0.2, ManySockets)]
    [InlineData(0.9, 0b111ul)]
    public void There_is_no_pause_with_free_CPUs_or_few_clients(double queueing, ulong sockets) =>
        Assert.Equal(TimeSpan.Zero, RunForOneSecond(queueing, sockets));

    [Fact]
    public void Queueing_spaces_the_rounds_up_to_the_limit_until_it_ends()
    {
        Assert.Equal(PollModeration.IntervalMax - RoundTime, RunForOneSecond(queueing: 0.9));
        Assert.Equal(PollModeration.IntervalMax - RoundTime, RunForOneSecond(queueing: 0.2));
        Assert.Equal(TimeSpan.Zero, RunForOneSecond(queueing: 0.01));
    }

    [Fact]
    public void Requests_after_an_idle_period_are_not_delayed()
    {
        RunForOneSecond(queueing: 0.9);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(TimeSpan.Zero, _moderation.EndRound(1, 1) + _moderation.EndRound(1, 1));
    }

    /// <returns>The last pause.</returns>
    private TimeSpan RunForOneSecond(double queueing, ulong sockets = ManySockets)
    {
        var pause = TimeSpan.Zero;
        for (var end = _time.GetUtcNow().AddSeconds(1); _time.GetUtcNow() < end; )
        {
            _time.Advance(RoundTime);
            _time.Advance(pause = _moderation.EndRound(events: 10, sockets));
            _queued += queueing * (RoundTime + pause);
        }

        return pause;
    }
}

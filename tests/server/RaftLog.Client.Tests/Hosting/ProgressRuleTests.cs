using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Hosting.Health;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Hosting;

public sealed class ProgressRuleTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly ProgressRule _rule;

    public ProgressRuleTests() => _rule = new ProgressRule(_clock);

    [Theory]
    [InlineData("xxxxxxxxx", true)]
    [InlineData("....xxxx.xxxxx", true)]
    [InlineData("xxxxxxxxxxxxxxxx..", false)]
    [InlineData("xxx.xxx.xxx.xxx.xxx", false)]
    public void Failures_are_reported_while_nearly_every_record_fails(string outcomes, bool isReported)
    {
        for (var offset = 0; offset < outcomes.Length; offset++)
            _rule.CountAttempt(Orders, offset, outcomes[offset] == 'x' ? new TimeoutException() : null);

        Assert.Equal(isReported, _rule.DescribeFailures() is not null);
        _clock.Advance(Minute);
        Assert.Null(_rule.DescribeFailures());
    }

    [Fact]
    public void The_attempts_of_one_record_count_once()
    {
        for (var attempt = 0; attempt < 100; attempt++)
            _rule.CountAttempt(Orders, offset: 0, new TimeoutException());

        Assert.Null(_rule.DescribeFailures());
    }

    [Fact]
    public void A_backlog_is_reported_until_it_moves()
    {
        _rule.Observe([new(Orders, 5)]);
        _clock.Advance(2 * Minute);
        _rule.Observe([new(Orders, 5)]);
        Assert.Equal("the backlog of orders-0 has stayed at offset 5 for 00:02:00", _rule.DescribeStuckBacklog(Minute));

        _rule.Observe([new(Orders, 6)]);
        Assert.Null(_rule.DescribeStuckBacklog(Minute));
    }
}

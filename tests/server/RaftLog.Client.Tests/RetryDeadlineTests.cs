using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests;

public sealed class RetryDeadlineTests
{
    [Theory]
    [InlineData(28, ErrorCode.NotLeaderOrFollower)]
    [InlineData(1, ErrorCode.RequestTimedOut)]
    public async Task A_timeout_hides_the_previous_error_only_if_its_attempt_had_enough_time(
        int seconds,
        ErrorCode reported
    )
    {
        var (clock, ct) = (new FakeTimeProvider(), TestContext.Current.CancellationToken);
        var deadline = new RetryDeadline("Reading", TimeSpan.FromSeconds(30), new() { TimeProvider = clock });
        clock.Advance(TimeSpan.FromSeconds(seconds));
        var backoff = deadline.BackOffAsync(new(ErrorCode.NotLeaderOrFollower), ct);
        clock.Advance(TimeSpan.FromSeconds(30 - seconds));
        await backoff;

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            deadline.BackOffAsync(new(ErrorCode.RequestTimedOut), ct)
        );

        Assert.Equal(reported, failure.ErrorCode);
    }
}

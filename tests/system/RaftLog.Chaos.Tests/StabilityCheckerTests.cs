using RaftLog.Chaos.Transactions;
using static RaftLog.Chaos.Transactions.TransactionAnomaly;

namespace RaftLog.Chaos.Tests;

/// <summary>
/// Times are in seconds. The timeout is 10, the grace period is 1, and a broker outage lasts from 100 to 120.
/// </summary>
public sealed class StabilityCheckerTests
{
    private static readonly StabilityChecker Checker = new(Seconds(10), Seconds(1), [(Seconds(100), Seconds(120))]);

    [Theory]
    [InlineData(0, 11)]
    [InlineData(88, 99)]
    [InlineData(95, 121)]
    [InlineData(115, 126)]
    public void An_offset_must_be_stable_after_the_timeout_or_the_outage_in_which_it_expires(int seen, int due)
    {
        Assert.Empty(Found(At(seen, 5, 6), At(due, 5, 9), At(200, 9, 9)));
        Assert.Equal([UnstableTooLong], Found(At(seen, 5, 6), At(due + 1, 5, 9), At(200, 9, 9)));
    }

    [Fact]
    public void A_partition_may_always_have_an_open_transaction() =>
        Assert.Empty(Found(At(0, 0, 5), At(8, 5, 9), At(16, 9, 12), At(24, 12, 12)));

    [Fact]
    public void A_last_stable_offset_that_advances_too_slowly_is_reported() =>
        Assert.Equal([UnstableTooLong], Found(At(0, 0, 5), At(8, 1, 9), At(16, 2, 12), At(24, 12, 12)));

    [Fact]
    public void The_timeout_restarts_after_an_offset_becomes_stable() =>
        Assert.Empty(Found(At(0, 5, 6), At(8, 5, 5), At(16, 5, 6), At(24, 5, 5)));

    [Fact]
    public void A_slow_response_does_not_count_as_unstable_time() =>
        Assert.Empty(Found(At(0, 5, 6), At(1, 5, 6) with { ToldAt = Seconds(30) }, At(31, 6, 6)));

    [Fact]
    public void A_partition_unstable_at_the_last_sample_is_stalled_regardless_of_the_others() =>
        Assert.Equal([StandsStill], Found(At(0, 5, 6), At(1, 9, 9) with { Subject = "other" }));

    [Fact]
    public void The_longest_wait_leaves_outages_out() =>
        Assert.Equal(Seconds(7), Checker.Longest([At(0, 5, 6), At(7, 5, 6), At(95, 6, 7), At(119, 6, 7)]));

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static StableSample At(int second, long stable, long end) =>
        new("partition", Seconds(second), Seconds(second), stable, end);

    private static IEnumerable<TransactionAnomaly> Found(params StableSample[] samples) =>
        Checker.Check(samples).Select(static f => f.Anomaly);
}

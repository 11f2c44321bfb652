using RaftLog.Server.KafkaApi.Quotas;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

public sealed class TokenBucketTests
{
    private readonly TokenBucket _bucket = new();

    [Fact]
    public void Ten_seconds_worth_can_be_taken_at_once_and_the_rest_is_a_debt()
    {
        Assert.Equal(0, Take(1000, at: 0));
        Assert.Equal(-50, Take(50, at: 0));
        Assert.Equal(-20, Take(0, at: 0.3), 6);
        Assert.Equal(0, Take(0, at: 0.5), 6);
        Assert.Equal(50, Take(0, at: 1), 6);
    }

    [Fact]
    public void Unused_quota_accumulates_for_ten_seconds_only()
    {
        Take(1000, at: 0);

        Assert.Equal(1000, Take(0, at: 60), 6);
    }

    [Fact]
    public void A_debt_is_paid_off_at_the_rate_that_holds_by_then()
    {
        Take(2000, at: 0);

        Assert.Equal(0, Take(0, at: 1, rate: 1000), 6);
    }

    [Fact]
    public void A_lower_rate_takes_away_what_was_saved_up_for_a_higher_one()
    {
        Take(0, at: 0);

        Assert.Equal(10, Take(0, at: 0, rate: 1), 6);
    }

    [Fact]
    public void Returned_capacity_is_reusable_but_never_exceeds_the_limit()
    {
        Take(1, at: 0);

        Assert.Equal(1000, Take(-5, at: 0), 6);
    }

    [Fact]
    public void A_clock_that_is_read_late_adds_nothing()
    {
        Take(1000, at: 5);

        Assert.Equal(-10, Take(10, at: 4), 6);
    }

    [Fact]
    public void It_is_as_good_as_new_once_it_is_full()
    {
        Assert.True(_bucket.IsFull(TimeSpan.Zero));
        Take(500, at: 0);

        Assert.False(_bucket.IsFull(TimeSpan.FromSeconds(4.9)));
        Assert.True(_bucket.IsFull(TimeSpan.FromSeconds(5.1)));
    }

    private double Take(double amount, double at, double rate = 100) =>
        _bucket.Take(amount, rate, TimeSpan.FromSeconds(at));
}

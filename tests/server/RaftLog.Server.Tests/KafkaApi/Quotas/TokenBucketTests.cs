using RaftLog.Server.KafkaApi.Quotas;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

public sealed class TokenBucketTests
{
    private readonly TokenBucket _bucket = new();

    [Fact]
    public void The_burst_allowance_is_ten_seconds_and_any_excess_is_debt()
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
    public void Debt_is_repaid_at_the_current_rate()
    {
        Take(2000, at: 0);

        Assert.Equal(0, Take(0, at: 1, rate: 1000), 6);
    }

    [Fact]
    public void Lowering_the_rate_caps_the_accumulated_tokens()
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
    public void A_stale_timestamp_adds_no_tokens()
    {
        Take(1000, at: 5);

        Assert.Equal(-10, Take(10, at: 4), 6);
    }

    [Fact]
    public void A_full_bucket_is_equivalent_to_a_new_bucket()
    {
        Assert.True(_bucket.IsFull(TimeSpan.Zero));
        Take(500, at: 0);

        Assert.False(_bucket.IsFull(TimeSpan.FromSeconds(4.9)));
        Assert.True(_bucket.IsFull(TimeSpan.FromSeconds(5.1)));
    }

    private double Take(double amount, double at, double rate = 100) =>
        _bucket.Take(amount, rate, TimeSpan.FromSeconds(at));
}

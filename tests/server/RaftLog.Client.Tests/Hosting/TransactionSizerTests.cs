using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.Tests.Hosting;

public sealed class TransactionSizerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(20 << 10)]
    [InlineData(100 << 10)]
    [InlineData(1 << 20)]
    public void No_transaction_times_out_under_a_quota_that_allows_bursts(double bytesPerSecond)
    {
        var (sizer, burst) = (new TransactionSizer(Timeout), 11 * bytesPerSecond);
        for (var (commit, credit) = (0, burst); commit < 500; commit++)
        {
            // The quota's window moves on, and allows another burst.
            credit = commit % 20 == 19 ? burst : credit;
            var duration = TimeSpan.FromSeconds(Math.Max(0, sizer.Bytes - credit) / bytesPerSecond);
            credit = Math.Max(0, credit - sizer.Bytes);

            Assert.True(duration < Timeout, $"Transaction {commit} took {duration}.");
            sizer.OnCommitted(sizer.Bytes, duration);
        }
    }

    [Fact]
    public void Only_full_transactions_raise_the_size_up_to_its_limit()
    {
        var sizer = new TransactionSizer(Timeout);
        var initial = sizer.Bytes;
        sizer.OnCommitted(bytes: 1, TimeSpan.Zero);
        Assert.Equal(initial, sizer.Bytes);

        for (var commit = 0; commit < 25; commit++)
            sizer.OnCommitted(sizer.Bytes, TimeSpan.Zero);

        Assert.Equal(TransactionSizer.BytesMax, sizer.Bytes);
    }
}

using RaftLog.Server.Mirroring.Copying;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class FetchSizeTests
{
    [Theory]
    [InlineData(10_000, 64 << 10)]
    [InlineData(200_000, 400_000)]
    [InlineData(100_000_000, 8 << 20)]
    public void A_fetch_takes_two_seconds_on_a_slow_link(int bytesPerSecond, int settledBytes)
    {
        var size = new FetchSize();

        for (var i = 0; i < 10; i++)
            size.Fetched(size.Bytes, TimeSpan.FromSeconds((double)size.Bytes / bytesPerSecond));
        size.Fetched(bytes: 0, TimeSpan.FromMilliseconds(250));

        Assert.InRange(size.Bytes, settledBytes * 0.99, settledBytes * 1.01);
    }
}

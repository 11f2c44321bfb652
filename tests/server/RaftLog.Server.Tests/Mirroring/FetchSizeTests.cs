using RaftLog.Server.Mirroring.Copying;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class FetchSizeTests
{
    [Theory]
    [InlineData(10_000, 64 << 10)]
    [InlineData(200_000, 400_000)]
    [InlineData(10_000_000, 8 << 20)]
    public void A_fetch_takes_two_seconds_on_a_slow_link(int bytesPerSecond, int settledBytes)
    {
        var size = new FetchSize();

        for (var i = 0; i < 10; i++)
            size.Fetched(size.Bytes, TimeSpan.FromSeconds((double)size.Bytes / bytesPerSecond));
        size.Fetched(bytes: 0, TimeSpan.FromMilliseconds(250));

        Assert.InRange(size.Bytes, settledBytes * 0.99, settledBytes * 1.01);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(50, false)]
    public void Only_a_distant_source_gets_large_fetches(int roundTripMs, bool isNearby)
    {
        var size = new FetchSize();

        for (var i = 0; i < 10; i++)
            size.Fetched(size.Bytes, TimeSpan.FromMilliseconds(roundTripMs + (size.Bytes / 100_000.0)));

        Assert.InRange(size.Bytes, isNearby ? 1 << 20 : 8 << 20, isNearby ? FetchSize.NearbyBytesMax : 8 << 20);
    }
}

using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class ScanProgressTests
{
    [Fact]
    public void The_token_of_a_huge_topic_round_trips_and_fits_in_a_request_line()
    {
        const int First = 50_000;
        var progress = new ScanProgress(
            Enumerable
                .Range(0, ScanProgress.PositionsMax)
                .ToDictionary(static i => First + (2 * i), static i => 999_999_000L + i),
            [.. Enumerable.Range(0, First + ScanProgress.BitmapPartitions).Where(static i => i < First || i % 2 == 1)],
            HorizonMs: 1_800_000_000_000
        );

        var parsed = ScanProgress.Parse(progress.Format(), partitionCount: 100_000);

        Assert.Equal(progress.Positions, parsed.Positions);
        Assert.True(progress.Finished.SetEquals(parsed.Finished));
        Assert.Equal((First, progress.HorizonMs), (parsed.FirstUnfinished, parsed.HorizonMs));
        Assert.InRange(Paging.WriteToken("newest", progress.Format()).Length, 1, 7500);
    }

    [Fact]
    public void Positions_alone_keep_the_released_format() =>
        Assert.Equal("0:7,1:9", ScanProgress.Parse("0:7,1:9", partitionCount: 2).Format());

    [Theory]
    [InlineData("0:x")]
    [InlineData("0:1;0")]
    [InlineData(";301;;")]
    [InlineData(";0;!;")]
    [InlineData(";0;;9223372036854775807")]
    public void A_malformed_token_is_rejected(string token) =>
        Assert.Throws<ApiException>(() => ScanProgress.Parse(token, partitionCount: 300));
}

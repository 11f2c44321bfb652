using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Server.KafkaApi.Fetch;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

public sealed class FetchTargetTests
{
    [Theory]
    [InlineData(5, ErrorCode.None, true)]
    [InlineData(4, ErrorCode.None, false)]
    [InlineData(6, ErrorCode.None, false)]
    [InlineData(5, ErrorCode.NotLeaderOrFollower, false)]
    public void A_session_skips_a_follower_only_at_its_high_watermark(long offset, ErrorCode error, bool isSkipped)
    {
        var target = new FetchTarget(default(FetchQuery) with { FetchOffset = offset });

        target.Begin(error, default(PartitionStatus) with { CanServeAsFollower = true, HighWatermark = new(5) });
        target.MarkSent();

        Assert.Equal(isSkipped, target.IsCaughtUp);
    }
}

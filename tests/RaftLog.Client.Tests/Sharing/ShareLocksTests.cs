using RaftLog.Client.Sharing;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Sharing;

public sealed class ShareLocksTests
{
    [Theory]
    [InlineData(ErrorCode.InvalidRequest)]
    [InlineData(ErrorCode.InvalidRecordState)]
    [InlineData(ErrorCode.NotLeaderOrFollower)]
    public async Task A_stale_acknowledgement_is_a_lost_lock_and_not_an_error(ErrorCode error)
    {
        // The flow is never started, so the client does not connect.
        await using var client = new RaftLogClient("unused.invalid:9092");
        await using var flow = new ShareFlow(client, "g", ["t"]) { Capacity = 1, ProcessingTimeMax = TimeSpan.Zero };
        var locks = new ShareLocks(flow, new(Guid.NewGuid(), "t", 0));
        var batch = new RecordBatchBuilder().Append(0, NullableBytes.Null, NullableBytes.Null).ToArray();
        locks.Acquired(new() { Records = new(batch), AcquiredRecords = [new() { DeliveryCount = 1 }] });
        Assert.True(flow.Ready.TryRead(out var record));
        record.Acknowledge(ShareOutcome.Released, TimeSpan.FromSeconds(1));
        locks.TakeBatches(TimeSpan.Zero);

        locks.Acknowledged(new(error));

        Assert.False(await record.Confirmed);
    }
}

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
        await using var flow = new ShareFlow(client.Core, "g", ["t"])
        {
            Capacity = 1,
            ProcessingTimeMax = TimeSpan.Zero,
        };
        var locks = new ShareLocks(flow, new(Guid.NewGuid(), "t", 0));
        var batch = new RecordBatchBuilder().Append(0, NullableBytes.Null, NullableBytes.Null).ToArray();
        var record = Assert.Single(
            locks.Acquired(new() { Records = new(batch), AcquiredRecords = [new() { DeliveryCount = 1 }] })
        );
        record.TryAcknowledge(new(ShareOutcome.Released, DelayMs: 1000));
        locks.TakeBatches(TimeSpan.Zero);

        locks.Acknowledged(new(error));

        Assert.False(await record.Confirmed);
    }

    [Fact]
    public async Task Records_that_cannot_be_decoded_are_released_and_not_acknowledged_as_gaps()
    {
        await using var client = new RaftLogClient("unused.invalid:9092");
        await using var flow = new ShareFlow(client.Core, "g", ["t"])
        {
            Capacity = 1,
            ProcessingTimeMax = TimeSpan.Zero,
        };
        var locks = new ShareLocks(flow, new(Guid.NewGuid(), "t", 0));
        var batch = new RecordBatchBuilder().Append(0, NullableBytes.Null, NullableBytes.Null).ToArray();
        byte[] truncated = [.. batch, .. batch[..^1]];

        var records = locks.Acquired(new() { Records = new(truncated), AcquiredRecords = [new() { LastOffset = 3 }] });

        Assert.Equal(0, Assert.Single(records).Offset);
        Assert.Equal(
            [(1, ShareOutcome.Released, false), (3, ShareOutcome.Released, true)],
            locks
                .TakeBatches(TimeSpan.MaxValue)
                .Select(static b => ((int)b.LastOffset, (ShareOutcome)b.AcknowledgeTypes[0], b.IsUntried))
        );
    }

    [Theory]
    [InlineData(15, 60, 6)]
    [InlineData(60, 15, 18)]
    public async Task A_lock_is_renewed_in_time_when_the_lock_duration_changes(int before, int after, int heldSeconds)
    {
        await using var client = new RaftLogClient("unused.invalid:9092");
        await using var flow = new ShareFlow(client.Core, "g", ["t"])
        {
            Capacity = 1,
            ProcessingTimeMax = TimeSpan.MaxValue,
        };
        var locks = new ShareLocks(flow, new(Guid.NewGuid(), "t", 0));
        var batch = new RecordBatchBuilder().Append(0, NullableBytes.Null, NullableBytes.Null).ToArray();
        var record = Assert.Single(locks.Acquired(new() { Records = new(batch), AcquiredRecords = [new()] }));
        locks.Expire(TimeSpan.FromSeconds(before));
        record.LockedAt -= TimeSpan.FromSeconds(heldSeconds);

        locks.Expire(TimeSpan.FromSeconds(after));

        Assert.Single(locks.TakeBatches(TimeSpan.FromSeconds(after)));
    }

    [Fact]
    public async Task Only_equal_acknowledgements_share_a_batch()
    {
        await using var client = new RaftLogClient("unused.invalid:9092");
        await using var flow = new ShareFlow(client.Core, "g", ["t"])
        {
            Capacity = 1,
            ProcessingTimeMax = TimeSpan.Zero,
        };
        var locks = new ShareLocks(flow, new(Guid.NewGuid(), "t", 0));
        var batch = new RecordBatchBuilder();
        for (var i = 0; i < 4; i++)
            batch.Append(0, NullableBytes.Null, NullableBytes.Null);
        var records = locks.Acquired(
            new() { Records = new(batch.ToArray()), AcquiredRecords = [new() { LastOffset = 3 }] }
        );

        records[0].TryAcknowledge(Acknowledgement.Untried);
        records[1].TryAcknowledge(Acknowledgement.Untried);
        _ = new ShareDelivery<int, int>(default, records[2]).ReleaseAsync(TimeSpan.Zero, "timeout");
        _ = new ShareDelivery<int, int>(default, records[3]).RejectAsync("no address");

        Assert.Equal(
            [(1, true, ""), (2, false, "timeout"), (3, false, "no address")],
            locks.TakeBatches(TimeSpan.Zero).Select(static b => ((int)b.LastOffset, b.IsUntried, b.FailureReason))
        );
    }
}

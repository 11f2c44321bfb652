using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tests.Tiering;

namespace RaftLog.Replication.Tests.Shares;

/// <summary>The host writes one letter per call, and fails on the blocked offset.</summary>
public sealed class DeadLetterQueueTests : IShareHost, IShareWaiter
{
    private readonly List<long> _written = [];
    private long _blocked = 2;

    bool IShareWaiter.IsWaiting => true;

    [Fact]
    public void A_letter_that_cannot_be_written_neither_blocks_nor_repeats_the_others()
    {
        using var broker = new TieredBroker();
        broker.Broker.Host.ServeShareGroups(this);
        var shares = broker.Open().Partition.Shares;
        Run(broker, done => shares.Reset("g", 0, Offset.Zero, done));
        broker.Produce(6);
        using var fetch = new ShareFetch(
            "g",
            new("a", 6, completesBatches: false, isFirstInResponse: true),
            1 << 20,
            this
        );
        Run(broker, done => shares.Acquire(fetch, done));

        Run(broker, done => shares.Acknowledge("g", "a", [new(new(0), new(6), AcknowledgeType.Reject)], done));
        broker.Pass(10);

        Assert.Equal([0, 1, 3, 4, 5], _written);
        Assert.Equal((2, 1), (shares.Progress[0].StartOffset.Value, shares.Progress[0].Archiving));

        _blocked = -1;
        broker.Pass(10);

        Assert.Equal([0, 1, 3, 4, 5, 2], _written);
        Assert.Equal(6, shares.Progress[0].Totals.DeadLettered);
    }

    void IShareWaiter.Wake() { }

    ShareSettings IShareHost.SettingsOf(PublishedPartition partition, string groupId) =>
        new() { HasDeadLetters = true };

    void IShareHost.WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed)
    {
        var first = records.Ranges[0].First;
        var isWritten = first.Value != _blocked;
        if (isWritten)
            _written.Add(first.Value);
        completed(new(isWritten, isWritten ? null : "blocked") { End = first + 1 });
    }

    private static void Run(TieredBroker broker, Action<Action<ShareResult>> operation)
    {
        var result = new TaskCompletionSource<ShareResult>();
        operation(result.SetResult);
        Assert.Equal(ErrorCode.None, broker.Finish(result.Task).Error);
    }
}

using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tests.Tiering;

namespace RaftLog.Replication.Tests.Shares;

/// <summary>Share groups on records that are only in the object store.</summary>
public sealed class TieredShareTests : IShareHost, IShareWaiter
{
    private bool _schedulesByHeader;
    private int _copiedBatches;
    private int _wakeUps;

    bool IShareWaiter.IsWaiting => true;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Evicted_records_are_found_by_time_delivered_and_copied_into_dead_letters(bool schedulesByHeader)
    {
        _schedulesByHeader = schedulesByHeader;
        using var broker = Open();
        broker.Produce(50, static i => 1000 + i);
        broker.Pass(30);

        Run(broker, done => broker.Partition.Shares.StartAtTime("g", 1003, done));
        Assert.Equal(Enumerable.Range(3, 47), Acquire(broker));
        Acknowledge(broker, 3, AcknowledgeType.Reject);
        broker.Pass(2);

        Assert.NotEqual(0, _copiedBatches);
        Assert.Equal(1, broker.Partition.Shares.Progress[0].Totals.DeadLettered);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_evicted_redelivery_does_not_block_local_records_during_an_outage(bool hangs)
    {
        using var broker = Open();
        Run(broker, done => broker.Partition.Shares.Reset("g", 0, Offset.Zero, done));
        broker.Produce(50);
        Acquire(broker);
        broker.Pass(30);
        Acknowledge(broker, 0, AcknowledgeType.Release);
        var recovery = new TaskCompletionSource();
        broker.FailStore(_ => !recovery.Task.IsCompleted);
        if (hangs)
            broker.Store.Intercept = async (_, effect, _) =>
            {
                await recovery.Task;
                effect();
            };
        broker.Produce(1);

        Assert.Equal([50], Acquire(broker));
        Assert.Empty(Acquire(broker));
        recovery.SetResult();
        broker.Pass(15);

        Assert.Equal(1, _wakeUps);
        Assert.Equal([0], Acquire(broker));
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(3, 3)]
    public void A_new_replica_that_replays_a_restored_log_keeps_its_records_finished(int restored, int finished)
    {
        var section = new ShareSection();
        var state = new ShareCommand(IsCheckpoint: true, LastEpoch: 1, [new("g", 1, new Offset(5), [])]);
        section.Restore(LogIndex.Zero, ShareSection.DeliveriesTag, state.ToBytes());

        for (var offset = 0; offset <= restored; offset++)
        {
            var entry = new LogEntry
            {
                Kind = offset < restored ? EntryKind.Data : EntryKind.NoOp,
                Index = new LogIndex(offset + 1),
                Term = new Term(1),
                BaseOffset = new Offset(offset),
            };
            section.Replay(entry, []);
        }

        Assert.Equal(new Offset(finished), section.Table.Groups.Single().Value.StartOffset);
    }

    void IShareWaiter.Wake() => _wakeUps++;

    ShareSettings IShareHost.SettingsOf(PublishedPartition partition, string groupId) =>
        new()
        {
            HasDeadLetters = true,
            SchedulesByHeader = _schedulesByHeader,
            LockDurationMs = int.MaxValue,
        };

    void IShareHost.WriteDeadLetters(FailedRecords records, Action<DeadLetterOutcome> completed)
    {
        _copiedBatches += records.Batches.Count;
        completed(new(IsWritten: true));
    }

    private static void Run(TieredBroker broker, Action<Action<ShareResult>> operation)
    {
        var result = new TaskCompletionSource<ShareResult>();
        operation(result.SetResult);
        Assert.Equal(ErrorCode.None, broker.Finish(result.Task).Error);
    }

    private static void Acknowledge(TieredBroker broker, long offset, AcknowledgeType type) =>
        Run(broker, done =>
            broker.Partition.Shares.Acknowledge("g", "a", [new(new(offset), new(offset + 1), type)], done)
        );

    private List<int> Acquire(TieredBroker broker)
    {
        using var fetch = new ShareFetch(
            "g",
            new("a", 100, completesBatches: false, isFirstInResponse: true),
            1 << 20,
            this
        );
        Run(broker, done => broker.Partition.Shares.Acquire(fetch, done));
        return [.. fetch.Records.Ranges.SelectMany(static r => Enumerable.Range((int)r.First.Value, (int)r.Count))];
    }

    private TieredBroker Open()
    {
        var broker = new TieredBroker();
        broker.Broker.Host.ServeShareGroups(this);
        return broker.Open();
    }
}

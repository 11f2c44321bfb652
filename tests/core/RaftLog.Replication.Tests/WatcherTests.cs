using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

public class WatcherTests
{
    [Fact]
    public void A_watcher_is_notified_when_the_high_watermark_rises_and_sees_the_new_value()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var watcher = new Watcher();
        partition.Watch(watcher);

        partition.Produce(broker.Batch(), AckLevel.Leader, new RecordingProduceObserver(), 0);
        Assert.Empty(watcher.HighWatermarks);
        broker.Flushes.FlushAll();

        Assert.Equal([1], watcher.HighWatermarks);
    }

    [Fact]
    public void A_watcher_is_notified_before_the_producer_gets_its_response()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var (responses, responsesAtNotification) = (new RecordingProduceObserver(), -1);
        partition.Watch(new Watcher { OnMoved = _ => responsesAtNotification = responses.Count });

        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();

        Assert.Equal((0, 1), (responsesAtNotification, responses.Count));
    }

    [Fact]
    public void A_removed_watcher_is_not_notified()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var watcher = new Watcher();
        partition.Watch(watcher);
        partition.Unwatch(watcher);

        partition.Produce(broker.Batch(), AckLevel.Leader, new RecordingProduceObserver(), 0);
        broker.Flushes.FlushAll();

        Assert.Empty(watcher.HighWatermarks);
    }

    [Fact]
    public void Work_posted_from_a_watcher_callback_runs_after_the_callback_returns()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        var watcher = new Watcher
        {
            OnMoved = p => p.Produce(broker.Batch(), AckLevel.None, responses, responses.Count),
        };
        partition.Watch(watcher);

        partition.Produce(broker.Batch(), AckLevel.Leader, new RecordingProduceObserver(), 0);
        broker.Flushes.FlushOne();

        Assert.Equal((1, 2L), (responses.Count, partition.Status.LogEndOffset.Value));
    }

    private sealed class Watcher : IPartitionWatcher
    {
        internal List<long> HighWatermarks { get; } = [];

        internal Action<Partition>? OnMoved { get; init; }

        public void PartitionChanged(Partition partition, bool isOnlyWatcher)
        {
            HighWatermarks.Add(partition.Status.HighWatermark.Value);
            OnMoved?.Invoke(partition);
        }
    }
}

using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

public class ProduceTests
{
    [Fact]
    public void A_lone_voter_leads_once_its_vote_and_its_first_entry_are_durable()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open(elect: false);

        Assert.False(partition.Status.IsLeader);
        broker.Flushes.FlushAll();

        var status = partition.Status;
        Assert.True(status.IsLeader && status.CanServe);
        Assert.Equal((1, 0L, 0L), (status.LeaderEpoch.Value, status.LogEndOffset.Value, status.HighWatermark.Value));
        Assert.True(partition.Settled.IsCompletedSuccessfully);
    }

    [Fact]
    public void Acks_all_is_acknowledged_only_after_the_flush()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(records: 3), AckLevel.Quorum, responses, 0);
        Assert.Equal(0, responses.Count);
        Assert.Equal(0, partition.Status.HighWatermark.Value);
        broker.Flushes.FlushAll();

        Assert.Equal((ProduceStatus.Ok, 0L), (responses[0].Status, responses[0].BaseOffset.Value));
        Assert.Equal(3, partition.Status.HighWatermark.Value);
    }

    [Fact]
    public void A_single_replica_acknowledges_acks_one_once_the_record_is_stored_and_readable()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(), AckLevel.Leader, responses, 0);

        Assert.False(responses.Has(0));
        Assert.Equal((1L, 0L), (partition.Status.LogEndOffset.Value, partition.Status.HighWatermark.Value));
        Assert.Null(partition.Read(default, 1000, true, false).Batches);
        broker.Flushes.FlushOne();
        Assert.Equal((ProduceStatus.Ok, 1L), (responses[0].Status, partition.Status.HighWatermark.Value));
    }

    [Fact]
    public void Batches_posted_together_get_offsets_in_order_and_one_flush_acknowledges_them_all()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        for (var i = 0; i < 10; i++)
            partition.Produce(broker.Batch(records: 2), AckLevel.Quorum, responses, i);
        Assert.True(broker.Flushes.FlushOne());

        Assert.Equal(
            Enumerable.Range(0, 10).Select(i => 2L * i),
            Enumerable.Range(0, 10).Select(i => responses[i].BaseOffset.Value)
        );
        Assert.Equal(Enumerable.Range(0, 10).Select(i => 2L * i), Broker.ReadAll(partition));
    }

    [Fact]
    public void A_duplicate_gets_the_original_offset_and_not_before_the_original_is_committed()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 0), AckLevel.Quorum, responses, 0);
        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 0), AckLevel.Quorum, responses, 1);
        Assert.Equal(0, responses.Count);
        broker.Flushes.FlushAll();
        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 0), AckLevel.Quorum, responses, 2);

        Assert.All(Enumerable.Range(0, 3), i =>
            Assert.Equal((ProduceStatus.Ok, 0L), (responses[i].Status, responses[i].BaseOffset.Value))
        );
        Assert.Equal(1, partition.Status.LogEndOffset.Value);
    }

    [Fact]
    public void A_duplicate_gets_the_append_time_of_the_original_also_after_a_restart()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        var responses = new RecordingProduceObserver();
        Produce(first, slot: 0);
        first.Stop();

        using var second = new Broker(disk);
        second.Time.Advance(TimeSpan.FromSeconds(1));
        Produce(second, slot: 1);

        Assert.Equal(
            (ProduceStatus.Ok, first.Time.GetUtcNow().ToUnixTimeMilliseconds()),
            (responses[0].Status, responses[0].LogAppendTimeMs)
        );
        Assert.Equal(
            (ProduceStatus.Ok, responses[0].LogAppendTimeMs),
            (responses[1].Status, responses[1].LogAppendTimeMs)
        );

        void Produce(Broker broker, int slot)
        {
            var partition = broker.Open();
            partition.Produce(
                broker.Batch(1, producerId: 7, epoch: 0, sequence: 0) with
                {
                    UsesLogAppendTime = true,
                },
                AckLevel.Quorum,
                responses,
                slot
            );
            broker.Flushes.FlushAll();
        }
    }

    [Fact]
    public void Append_times_never_run_backwards_when_the_clock_is_set_back_also_after_a_restart()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        var partition = first.Open();
        var responses = new RecordingProduceObserver();
        Produce(first, partition, slot: 0);
        first.Clock.WallOffset = TimeSpan.FromMinutes(-30);
        Produce(first, partition, slot: 1);
        first.Stop();

        using var second = new Broker(disk);
        second.Clock.WallOffset = TimeSpan.FromHours(-1);
        partition = second.Open();
        Produce(second, partition, slot: 2);
        second.Clock.WallOffset = TimeSpan.FromHours(1);
        Produce(second, partition, slot: 3);

        var start = responses[0].LogAppendTimeMs;
        Assert.Equal(
            [start, start, start, start + 3_600_000],
            Enumerable.Range(0, 4).Select(i => responses[i].LogAppendTimeMs)
        );
        using var batches = partition.ReadFromDisk(default, 10_000, true, false).Batches!;
        Assert.All(batches.Batches, batch => Assert.True(RecordBatch.HasValidCrc(batch.Span)));

        void Produce(Broker broker, Partition partition, int slot)
        {
            partition.Produce(broker.Batch() with { UsesLogAppendTime = true }, AckLevel.Quorum, responses, slot);
            broker.Flushes.FlushAll();
        }
    }

    [Fact]
    public void Append_times_recover_after_a_clock_far_in_the_future_is_corrected()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        broker.Clock.WallOffset = TimeSpan.FromDays(365);
        partition.Produce(broker.Batch() with { UsesLogAppendTime = true }, AckLevel.Leader, responses, 0);
        broker.Clock.WallOffset = TimeSpan.Zero;
        partition.Produce(broker.Batch() with { UsesLogAppendTime = true }, AckLevel.Leader, responses, 1);
        broker.Flushes.FlushAll();

        Assert.Equal(broker.Clock.GetUtcNow().ToUnixTimeMilliseconds(), responses[1].LogAppendTimeMs);
    }

    [Fact]
    public void A_gap_in_the_sequence_and_an_old_epoch_are_refused()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(2, 7, 1, 0), AckLevel.Leader, responses, 0);
        partition.Produce(broker.Batch(1, 7, 1, 3), AckLevel.Leader, responses, 1);
        partition.Produce(broker.Batch(1, 7, 0, 2), AckLevel.Leader, responses, 2);
        partition.Produce(broker.Batch(1, 7, 2, 5), AckLevel.Leader, responses, 3);
        partition.Produce(broker.Batch(1, 7, 2, 0), AckLevel.Leader, responses, 4);
        broker.Flushes.FlushAll();

        Assert.Equal(
            [
                ProduceStatus.Ok,
                ProduceStatus.OutOfOrderSequence,
                ProduceStatus.InvalidProducerEpoch,
                ProduceStatus.OutOfOrderSequence,
                ProduceStatus.Ok,
            ],
            Enumerable.Range(0, 5).Select(i => responses[i].Status)
        );
        Assert.Equal(3, partition.Status.LogEndOffset.Value);
    }

    [Fact]
    public void A_partition_with_fewer_replicas_than_min_insync_replicas_takes_acks_all()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open(new PartitionSettings { MinInSyncReplicas = 2 });
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();

        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
        Assert.Equal((1, 1), (partition.InSyncReplicasMin, partition.InSyncCount));
    }

    [Fact]
    public void A_full_disk_refuses_writes_until_there_is_room_and_loses_nothing()
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        disk.CapacityBytes = disk.UsedBytes;

        partition.Produce(broker.Batch(1, 7, 0, 0, valueBytes: 4000), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();
        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 1);
        Assert.Equal(ReplicaHealth.DiskFull, partition.Status.Health);

        // The batch that hit the full disk also fails immediately. Its write is still pending, so its retry is
        // deduplicated.
        Assert.Equal(
            (ProduceStatus.StorageError, ProduceStatus.StorageError),
            (responses[0].Status, responses[1].Status)
        );

        disk.CapacityBytes = null;
        broker.Host.SpaceCheck.RetryWrites();
        broker.Flushes.FlushAll();
        partition.Produce(broker.Batch(1, 7, 0, 0, valueBytes: 4000), AckLevel.Quorum, responses, 2);
        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 3);
        broker.Flushes.FlushAll();

        Assert.Equal((ProduceStatus.Ok, 0L), (responses[2].Status, responses[2].BaseOffset.Value));
        Assert.Equal((ProduceStatus.Ok, 1L), (responses[3].Status, responses[3].BaseOffset.Value));
        Assert.Equal([0, 1], Broker.ReadAll(partition));
    }

    [Fact]
    public void The_disk_reserve_is_closed_to_producers_and_open_to_coordinators()
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        partition.Produce(broker.Batch(valueBytes: 4 << 20), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();
        disk.CapacityBytes = disk.UsedBytes + (100 << 10);
        broker.Time.Advance(new ReplicationOptions().MaintenanceInterval);
        Assert.False(broker.Host.AcceptsProduces);

        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 1);
        partition.Produce(
            broker.Batch() with
            {
                OnlyInTerm = partition.Status.LeaderEpoch,
            },
            AckLevel.Quorum,
            responses,
            2
        );
        broker.Flushes.FlushAll();

        Assert.Equal((ProduceStatus.StorageError, ProduceStatus.Ok), (responses[1].Status, responses[2].Status));
    }

    [Fact]
    public void After_a_failed_sync_nothing_is_acknowledged_any_more()
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));

        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();
        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 1);
        broker.Flushes.FlushAll();

        Assert.Equal(
            (ProduceStatus.StorageError, ProduceStatus.StorageError),
            (responses[0].Status, responses[1].Status)
        );
        Assert.Equal(ReplicaHealth.Failed, partition.Status.Health);
        Assert.Equal(ReadStatus.StorageError, partition.Read(default, 1, true, false).Status);
    }

    [Fact]
    public void Closing_a_partition_notifies_waiters()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);

        broker.Host.DeletePartition(Broker.Group);
        partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 1);

        Assert.Equal((ProduceStatus.Deleted, ProduceStatus.Deleted), (responses[0].Status, responses[1].Status));
        Assert.False(broker.Host.TryGet(Broker.Group, out _));
    }
}

using Microsoft.Extensions.Time.Testing;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

/// <summary>
/// Requests pipelined after a rejected request. Found by a chaos run: a broker became leader between two requests,
/// rejected the first, and reported the second as out of order. librdkafka then bumped its epoch and duplicated records
/// in other partitions.
/// </summary>
public class RejectedBatchesTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly RejectedBatches _refused;

    public RejectedBatchesTests() => _refused = new RejectedBatches(_time);

    [Fact]
    public void Batches_behind_one_that_the_future_leader_rejected_wait_for_its_retry()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open(elect: false);
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 0), AckLevel.Leader, responses, 0);
        broker.Flushes.FlushAll();
        Assert.True(partition.Status.IsLeader);
        for (var i = 1; i <= 2; i++)
            partition.Produce(broker.Batch(1, 7, 0, sequence: i), AckLevel.Leader, responses, i);
        for (var i = 0; i <= 2; i++)
            partition.Produce(broker.Batch(1, 7, 0, sequence: i), AckLevel.Leader, responses, 3 + i);
        broker.Flushes.FlushAll();

        Assert.All(Enumerable.Range(0, 3), i => Assert.Equal(ProduceStatus.NotLeader, responses[i].Status));
        Assert.Equal([0L, 1, 2], Enumerable.Range(3, 3).Select(i => responses[i].BaseOffset.Value));
    }

    [Fact]
    public void A_sequence_gap_without_an_earlier_rejection_is_out_of_order()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open(elect: false);
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 0), AckLevel.Leader, responses, 0);
        broker.Flushes.FlushAll();
        partition.Produce(broker.Batch(1, 7, 0, sequence: 0), AckLevel.Leader, responses, 1);
        partition.Produce(broker.Batch(1, 7, 0, sequence: 2), AckLevel.Leader, responses, 2);
        broker.Flushes.FlushAll();

        Assert.Equal(
            [ProduceStatus.NotLeader, ProduceStatus.Ok, ProduceStatus.OutOfOrderSequence],
            Enumerable.Range(0, 3).Select(i => responses[i].Status)
        );
    }

    [Fact]
    public void A_later_batch_shares_the_first_refusal_and_no_other_batch_does()
    {
        _refused.Add(7, 0, 10, ProduceStatus.NotEnoughReplicas);
        _refused.Add(7, 0, 11, ProduceStatus.Overloaded);

        Assert.Equal(ProduceStatus.NotEnoughReplicas, _refused.RejectionOf(Batch(12), lastSequence: 9));
        Assert.Equal(ProduceStatus.NotEnoughReplicas, _refused.RejectionOf(Batch(11), lastSequence: null));
        Assert.Null(_refused.RejectionOf(Batch(11) with { ProducerId = 8 }, lastSequence: 9));
    }

    [Fact]
    public void A_rejection_is_independent_of_an_earlier_one_retried_on_another_leader()
    {
        _refused.Add(7, 0, 10, ProduceStatus.NotLeader);
        _refused.Add(7, 0, 30, ProduceStatus.StorageError);

        Assert.Equal(ProduceStatus.StorageError, _refused.RejectionOf(Batch(31), lastSequence: 29));
        Assert.Null(_refused.RejectionOf(Batch(30), lastSequence: 29));
        Assert.True(_refused.IsEmpty);
    }

    [Fact]
    public void Of_very_many_refusals_the_latest_are_kept()
    {
        for (var i = 0; i <= RejectedBatches.BatchesMax; i++)
            _refused.Add(7, 0, 10 + i, ProduceStatus.NotLeader);

        Assert.Null(_refused.RejectionOf(Batch(11), lastSequence: 9));
    }

    [Fact]
    public void Batches_behind_one_that_found_no_partition_wait_for_its_retry_even_for_an_unknown_producer()
    {
        using var broker = new Broker(new MemoryDisk());
        broker.Host.RecordRejection(Broker.Group, producerId: 7, producerEpoch: 0, baseSequence: 0);
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();

        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 1), AckLevel.Leader, responses, 0);
        partition.Produce(broker.Batch(1, 7, 0, sequence: 0), AckLevel.Leader, responses, 1);
        partition.Produce(broker.Batch(1, 7, 0, sequence: 1), AckLevel.Leader, responses, 2);
        broker.Flushes.FlushAll();

        Assert.Equal(
            [ProduceStatus.NotLeader, ProduceStatus.Ok, ProduceStatus.Ok],
            Enumerable.Range(0, 3).Select(i => responses[i].Status)
        );
        Assert.Equal([0L, 1], Enumerable.Range(1, 2).Select(i => responses[i].BaseOffset.Value));
    }

    [Theory]
    [InlineData(10, 9, 0)] // the retry itself
    [InlineData(9, 8, 0)] // an older retry
    [InlineData(12, 10, 0)] // another leader accepted the retry
    [InlineData(12, 30, 0)]
    [InlineData(12, 9, 1)] // the client bumped its epoch
    public void A_batch_that_clears_a_rejection_clears_it_permanently(int sequence, int last, short epoch)
    {
        _refused.Add(7, 0, 10, ProduceStatus.NotLeader);

        Assert.Null(_refused.RejectionOf(Batch(sequence) with { ProducerEpoch = epoch }, last));
        Assert.True(_refused.IsEmpty);
    }

    [Fact]
    public void A_client_that_never_retries_eventually_gets_the_sequence_error()
    {
        _refused.Add(7, 0, 10, ProduceStatus.NotLeader);
        _time.Advance(RejectedBatches.Expiration + TimeSpan.FromMilliseconds(1));

        Assert.Null(_refused.RejectionOf(Batch(11), lastSequence: 9));
    }

    [Fact]
    public void Sequences_wrap_around()
    {
        _refused.Add(7, 0, int.MaxValue, ProduceStatus.NotLeader);

        Assert.Equal(ProduceStatus.NotLeader, _refused.RejectionOf(Batch(0), lastSequence: int.MaxValue - 1));
        Assert.Null(_refused.RejectionOf(Batch(0), lastSequence: int.MaxValue));
    }

    [Fact]
    public void Memory_is_bounded_and_producers_without_an_id_take_none()
    {
        _refused.Add(-1, 0, -1, ProduceStatus.NotLeader);
        Assert.True(_refused.IsEmpty);

        for (var i = 0; i <= RejectedBatches.ProducersMax; i++)
            _refused.Add(i, 0, 0, ProduceStatus.NotLeader);

        Assert.Null(_refused.RejectionOf(Batch(1) with { ProducerId = 0 }, null));
        Assert.NotNull(_refused.RejectionOf(Batch(1) with { ProducerId = RejectedBatches.ProducersMax }, null));
    }

    private static ProducedBatch Batch(int sequence) =>
        new()
        {
            Payload = null!, // the payload is never read
            RecordSpan = 1,
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = sequence,
        };
}

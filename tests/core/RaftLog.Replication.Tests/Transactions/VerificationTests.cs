using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>The first batch of a transaction waits for its coordinator (KIP-890, KP-49).</summary>
public sealed class VerificationTests : IDisposable
{
    private readonly Broker _broker = new(new MemoryDisk());
    private readonly TransactionSteps _steps;

    public VerificationTests()
    {
        _steps = TransactionSteps.On(_broker);
        _steps.Verifies = true;
    }

    public void Dispose() => _broker.Dispose();

    [Fact]
    public void A_transaction_is_verified_once_keeps_its_batch_order_and_blocks_no_other_producer()
    {
        var (first, second) = (_steps.Write(7, 0), _steps.Write(7, 1));
        var other = _steps.Write(8, 0, isTransactional: false);

        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal((0, 1, 2, 3), (other.Offset, first.Offset, second.Offset, _steps.Write(7, 2).Offset));
        _steps.End(7, commits: true);
        Assert.True(_steps.Write(7, 2).IsDuplicate);
        Assert.Empty(_steps.Asked);
    }

    [Fact]
    public void A_yes_that_a_marker_has_overtaken_opens_no_transaction()
    {
        var batch = _steps.Write(7, 0);
        var overtaken = _steps.Asked.Peek();
        _steps.End(7, commits: false);

        _steps.Answer(ProduceStatus.Ok);
        overtaken.Complete(ProduceStatus.Ok);
        Assert.Null(batch.Status);
        _steps.Answer(ProduceStatus.InvalidTransactionState);

        Assert.Equal((ProduceStatus.InvalidTransactionState, (1, 1)), (batch.Status, _steps.Ends));
    }

    [Fact]
    public void With_protocol_v2_the_previous_marker_causes_no_second_verification()
    {
        _steps.Write(7, 0);
        _steps.Answer(ProduceStatus.Ok);
        var next = _steps.Write(7, 0, epoch: 1);

        _steps.End(7, commits: true, epoch: 1, kind: MarkerKind.RaisesEpoch);
        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal((ProduceStatus.Ok, (2, 3)), (next.Status, _steps.Ends));
    }

    [Fact]
    public void A_response_counts_for_its_own_epoch_only()
    {
        var (old, newer) = (_steps.Write(7, 0), _steps.Write(7, 0, epoch: 1));

        _steps.Answer(ProduceStatus.InvalidProducerEpoch);
        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal((ProduceStatus.InvalidProducerEpoch, ProduceStatus.Ok), (old.Status, newer.Status));
    }

    [Fact]
    public void Batches_behind_an_unverified_batch_do_not_overtake_its_retry()
    {
        _steps.Write(7, 0);
        _steps.Answer(ProduceStatus.Unverified);

        var (behind, retry) = (_steps.Write(7, 1), _steps.Write(7, 0));
        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal((ProduceStatus.Unverified, ProduceStatus.Ok), (behind.Status, retry.Status));
    }

    [Theory]
    [InlineData(false, ProduceStatus.Ok)]
    [InlineData(true, ProduceStatus.OutOfOrderSequence)]
    public void An_unknown_producer_may_start_at_any_sequence_only_with_protocol_v1(
        bool isProtocolV2,
        ProduceStatus expected
    )
    {
        _steps.IsProtocolV2 = isProtocolV2;
        var batch = _steps.Write(7, 1);

        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal(expected, batch.Status);
    }

    [Fact]
    public void The_coordinator_queue_is_bounded()
    {
        for (var producer = 1; producer <= VerificationGuard.BytesMax / VerificationGuard.BatchBytesMin; producer++)
            _steps.Write(producer, 0);

        Assert.Equal(ProduceStatus.Unverified, _steps.Write(0, 0).Status);
        _steps.Answer(ProduceStatus.Ok);
        Assert.Null(_steps.Write(0, 0).Status);
    }

    [Fact]
    public void Closing_a_partition_completes_pending_requests()
    {
        var batch = _steps.Write(7, 0);

        _broker.Host.Stop();
        _steps.Answer(ProduceStatus.Ok);

        Assert.Equal(ProduceStatus.Deleted, batch.Status);
    }
}

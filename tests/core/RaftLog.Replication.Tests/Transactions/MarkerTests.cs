using RaftLog.Replication.Reading;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>A marker ends the transaction it was decided for, and no other (KP-50).</summary>
public sealed class MarkerTests : IDisposable
{
    private readonly Broker _broker = new(new MemoryDisk());
    private readonly TransactionSteps _steps;

    public MarkerTests() => _steps = TransactionSteps.On(_broker);

    public void Dispose() => _broker.Dispose();

    [Fact]
    public void A_marker_and_its_repetition_count_once_the_first_is_committed()
    {
        _steps.Write(7, 0);
        var unflushed = new TransactionSteps(_steps.Partition, static () => { });

        var (first, again) = (unflushed.End(7, commits: true), unflushed.End(7, commits: true));
        Assert.Equal((null, null, (0, 1)), (first.Status, again.Status, _steps.Ends));

        _broker.Flushes.FlushAll();
        Assert.Equal((ProduceStatus.Ok, ProduceStatus.Ok, (2, 2)), (first.Status, again.Status, _steps.Ends));
    }

    [Theory]
    [InlineData(MarkerKind.KeepsEpoch, 0)]
    [InlineData(MarkerKind.RaisesEpoch, 1)]
    public void Late_markers_leave_the_next_transaction_open(MarkerKind kind, short step)
    {
        var last = (short)(2 * step);
        _steps.Write(7, 0);
        _steps.End(7, commits: true, timeMs: 1, step, kind: kind);
        _steps.End(7, commits: false, timeMs: 2, last, kind: kind);
        _steps.Write(7, 1 - step, last);

        Assert.True(_steps.End(7, commits: true, timeMs: 1, step, kind: kind).IsDuplicate);
        Assert.True(_steps.End(7, commits: false, timeMs: 2, last, kind: kind).IsDuplicate);
        Assert.Equal((3, 4), _steps.Ends);
    }

    [Fact]
    public void A_new_coordinator_fences_the_old_one_whatever_their_clocks_say()
    {
        _steps.End(7, commits: true, timeMs: 100);
        _steps.Write(7, 0);
        _steps.End(7, commits: true, timeMs: 50, coordinator: 2);
        _steps.Write(7, 1);

        Assert.Equal(ProduceStatus.CoordinatorFenced, _steps.End(7, commits: true, timeMs: 101).Status);
        Assert.Equal((3, 4), _steps.Ends);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void A_marker_that_raises_the_epoch_fences_a_first_batch_that_comes_after_it(int sequence)
    {
        _steps.End(7, commits: false, epoch: 1, kind: MarkerKind.RaisesEpoch);

        Assert.Equal(ProduceStatus.InvalidProducerEpoch, _steps.Write(7, sequence).Status);
        Assert.Equal(ProduceStatus.OutOfOrderSequence, _steps.Write(7, 3, epoch: 1).Status);
        Assert.Equal(ProduceStatus.Ok, _steps.Write(7, sequence, epoch: 1).Status);
    }

    [Fact]
    public void Until_its_marker_a_producer_appends_nothing_but_its_transaction()
    {
        _steps.Write(7, 0);

        Assert.Equal(ProduceStatus.InvalidTransactionState, _steps.Write(7, 1, isTransactional: false).Status);
        Assert.Equal(ProduceStatus.InvalidTransactionState, _steps.Write(7, 0, epoch: 1).Status);
    }

    [Fact]
    public void An_operator_can_abort_an_open_transaction_without_disrupting_the_coordinator()
    {
        _steps.End(7, commits: true, timeMs: 1);
        Assert.Equal(
            ProduceStatus.InvalidTransactionState,
            _steps.End(7, commits: false, kind: MarkerKind.Forced).Status
        );
        _steps.Write(7, 0);
        Assert.Equal(
            ProduceStatus.InvalidProducerEpoch,
            _steps.End(7, commits: false, epoch: 1, kind: MarkerKind.Forced).Status
        );

        _steps.End(7, commits: false, timeMs: 1000, coordinator: 99, kind: MarkerKind.Forced);
        _steps.Write(7, 1);

        Assert.True(_steps.End(7, commits: true, timeMs: 1).IsDuplicate);
        Assert.False(_steps.End(7, commits: true, timeMs: 2).IsDuplicate);
        Assert.Equal((ReadStatus.Ok, 5, "7@1"), _steps.Read(0));
    }
}

using RaftLog.Server.CoordinatorRuntime;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

public sealed class InFlightBatchesTests
{
    private readonly InFlightBatches _inFlight = new();

    [Fact]
    public void Batches_leave_in_append_order_regardless_of_response_order()
    {
        var (first, second, third) = (Added(), Added(), Added());

        Assert.True(_inFlight.MarkCompleted(second));
        Assert.False(_inFlight.TryTakeOldest(out _));
        Assert.True(_inFlight.MarkCompleted(first));
        Assert.Equal([first, second], TakeAll());
        Assert.Same(third, _inFlight.Newest);
        Assert.Equal(third.Bytes, _inFlight.Bytes);
        Assert.True(_inFlight.MarkCompleted(third));
        Assert.Equal([third], TakeAll());
        Assert.Null(_inFlight.Newest);
        Assert.Equal(0, _inFlight.Bytes);
        Assert.True(_inFlight.AllCompleted);
    }

    [Fact]
    public void A_batch_from_before_a_reload_is_counted_but_has_no_owner()
    {
        var (first, second) = (Added(), Added());
        _inFlight.Reset();

        Assert.Empty(_inFlight.All);
        Assert.Equal(0, _inFlight.Bytes);
        Assert.False(_inFlight.AllCompleted);
        var next = Added();
        Assert.False(_inFlight.MarkCompleted(second));
        Assert.False(_inFlight.MarkCompleted(first));
        Assert.False(_inFlight.AllCompleted);
        Assert.Empty(TakeAll());
        Assert.True(_inFlight.MarkCompleted(next));
        Assert.Equal([next], TakeAll());
        Assert.True(_inFlight.AllCompleted);
    }

    private AppendBatch Added()
    {
        var batch = new AppendBatch(null!); // the shard is used only when the batch is produced
        batch.Add([1], [2], 3);
        _inFlight.Add(batch);
        return batch;
    }

    private List<PendingAppend> TakeAll()
    {
        var taken = new List<PendingAppend>();
        while (_inFlight.TryTakeOldest(out var batch))
            taken.Add(batch);
        return taken;
    }
}

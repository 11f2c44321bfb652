using RaftLog.Client.Producing;
using RaftLog.Client.Serialization;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Producing;

public class SenderFailureTests
{
    [Fact]
    public void A_failed_sender_returns_the_memory_of_its_batches_exactly_once()
    {
        const int Bytes = 100;
        var (budget, pool) = (new MemoryBudget(long.MaxValue), new PayloadPool());
        var builders = new BuilderPool(new ProducerSettings(TimeSpan.Zero, Bytes, TimeSpan.Zero, TimeSpan.Zero, RecordBatchOptions.Plain));
        var queue = new PartitionBatchQueue(new TopicPartition("t", 0), default, Bytes, TimeProvider.System, budget);
        var record = new SerializedRecord();
        record.Write("t", "key", Serdes.String, "value", isTombstone: false, Serdes.String);
        for (var i = 0; i < 3; i++) // one batch each: in flight, waiting and open
        {
            Assert.True(budget.TryTake(Bytes));
            queue.Append(record, timestampMs: 0, [], Bytes, send: null, builders, now: 0).Full?.Seal(pool);
        }

        var inFlight = queue.TryTake(producerId: 1, now: 0);
        Assert.NotNull(inFlight);

        queue.FailFatally(new RaftLogException(ErrorCode.UnknownServerError));
        Assert.Equal(0, budget.HeldBytes);

        queue.OnWritten(inFlight, baseOffset: 0, now: 0);
        Assert.Equal(0, budget.HeldBytes);
    }
}

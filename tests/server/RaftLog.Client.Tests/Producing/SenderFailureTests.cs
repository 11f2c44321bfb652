using RaftLog.Client.Producing;
using RaftLog.Client.Serialization;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Producing;

public class SenderFailureTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    [Fact]
    public void A_failed_sender_returns_the_memory_of_its_batches_exactly_once()
    {
        const int Bytes = 100;
        var (budget, pool) = (new MemoryBudget(long.MaxValue), new PayloadPool());
        var builders = new BuilderPool(
            new ProducerSettings(TimeSpan.Zero, Bytes, TimeSpan.Zero, TimeSpan.Zero, RecordBatchOptions.Plain)
        );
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

    [Fact]
    public void A_permanent_error_of_an_idle_partition_does_not_fail_its_next_record()
    {
        const int Bytes = 100;
        var (budget, hour) = (new MemoryBudget(long.MaxValue), TimeSpan.FromHours(1));
        var settings = new ProducerSettings(hour, Bytes, hour, hour, RecordBatchOptions.Plain);
        var timeouts = default(ProducerTimeouts) with { Delivery = long.MaxValue };
        var queue = new PartitionBatchQueue(new TopicPartition("t", 0), timeouts, Bytes, TimeProvider.System, budget);
        var record = new SerializedRecord();
        record.Write("t", "key", Serdes.String, "value", isTombstone: false, Serdes.String);

        queue.RecordProblem(new(ErrorCode.ClusterAuthorizationFailed, Remedy: "Grant an ACL."));
        Assert.True(budget.TryTake(Bytes));
        queue.Append(record, timestampMs: 0, [], Bytes, send: null, new BuilderPool(settings), now: 0);
        for (var sweep = 0; sweep < 2; sweep++)
            queue.Expire(now: 0, static (_, failure) => Assert.Fail(failure.Message))?.Seal(new PayloadPool());

        Assert.NotNull(queue.TryTake(producerId: 1, now: 0));
    }

    [Fact]
    public async Task A_failed_sender_also_fails_the_records_of_a_partition_that_it_has_not_seen()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var client = broker.Connect(static o => o.TimeProvider = new FailingSenderTimer());
        await using var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromSeconds(30) });

        for (var i = 0; i < 2; i++)
        {
            var delivery = await producer.EnqueueAsync(BrokerUnderTest.NewTopic(), "k", "v", ct: ct);
            var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
                delivery.AsTask(ct).WaitAsync(TimeSpan.FromMinutes(1), ct)
            );
            Assert.Contains("Internal client error", failure.Message, StringComparison.Ordinal);
        }
    }

    private sealed class FailingSenderTimer : TimeProvider, ITimer
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            state is BatchSender ? this : base.CreateTimer(callback, state, dueTime, period);

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new InvalidOperationException("Injected fault.");

        public void Dispose() { }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}

using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Transactions;

public abstract class TransactionTests(BrokerUnderTest broker, bool isV2) : TransactionTestBase(broker, isV2)
{
    [Fact]
    public async Task Only_what_is_committed_is_read()
    {
        var producer = NewProducer();

        var first = await WriteAsync(producer, "a", "b");
        Assert.Equal(("", "a b"), (await ReadAsync(), await ReadAsync(Isolation.ReadUncommitted)));
        await first.As<int, byte[]>().SendAsync(Name, 1, "c"u8.ToArray(), ct: Ct);
        await first.CommitAsync(Ct);
        await (await WriteAsync(producer, "x", "y")).AbortAsync(Ct);
        await (await WriteAsync(producer, "z")).DisposeAsync();
        await CommitAsync(producer);
        await CommitAsync(producer, "d", "e");

        Assert.Equal("a b c d e", await ReadSettledAsync());
        Assert.Equal("a b c d e x y z", await ReadAsync(Isolation.ReadUncommitted));
        Assert.Equal(IsV2, (await producer.BeginTransactionAsync(Ct)).Work.Identity.Epoch > first.Work.Identity.Epoch);
    }

    [Fact]
    public async Task Records_in_flight_at_an_abort_stay_out_of_later_transactions()
    {
        var producer = NewProducer();
        foreach (var value in new[] { "a", "b", "c" })
        {
            await using (var aborted = await producer.BeginTransactionAsync(Ct))
            {
                for (var i = 0; i < 200; i++)
                    await aborted.EnqueueAsync(Name, $"{i}", "x", ct: Ct);
                if (value != "b")
                    _ = aborted.Work.Records.WaitForResultsAsync(Ct);
            }

            await CommitAsync(producer, value, value);
        }

        Assert.Equal("a a b b c c", await ReadSettledAsync());
        await Waiting.UntilAsync(() => Client.Core.Memory.HeldBytes == 0);
    }

    [Fact]
    public async Task A_commit_waits_for_a_record_that_awaits_topic_metadata()
    {
        var other = BrokerUnderTest.NewTopic();
        await using var transaction = await NewProducer().BeginTransactionAsync(Ct);

        var sending = transaction.SendAsync(other, "k", "a", ct: Ct).AsTask();
        await transaction.CommitAsync(Ct);

        Assert.Equal(0, (await sending).Offset);
        Assert.Equal(
            "a",
            (await Client.CreateReader<string, string>(other).ReadAsync(Position.Earliest, ct: Ct).FirstAsync(Ct)).Value
        );
    }

    [Fact]
    public async Task A_refused_record_that_nobody_awaited_aborts_its_transaction_and_the_producer_goes_on()
    {
        var producer = NewProducer();
        var transaction = await WriteAsync(producer, "x", "y");
        await transaction.EnqueueAsync(Name, "k", new string('z', RecordBytesMax), ct: Ct);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => transaction.CommitAsync(Ct));
        await CommitAsync(producer, "a", "b");

        Assert.Equal(
            (ErrorCode.MessageTooLarge, false, TransactionOutcome.Aborted),
            (failure.ErrorCode, failure.IsFatal, transaction.Outcome)
        );
        Assert.Equal("a b", await ReadSettledAsync());
    }

    [Theory]
    [InlineData(ApiKey.InitProducerId)]
    [InlineData(ApiKey.Produce)]
    [InlineData(ApiKey.EndTxn)]
    public async Task Lost_requests_and_responses_change_nothing(ApiKey api)
    {
        var producer = NewProducer();
        Proxy.Plan(api, Fault.CutBeforeRequest, Fault.CutBeforeResponse);

        await CommitAsync(producer, "a", "b");
        await CommitAsync(producer, "c", "d");

        Assert.Equal("a b c d", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_commit_that_may_still_arrive_cannot_end_the_next_transaction()
    {
        var producer = NewProducer();
        var first = await WriteAsync(producer, "a");
        Proxy.Plan(ApiKey.EndTxn, Fault.CutBeforeRequest);

        await first.CommitAsync(Ct);

        await using var second = await producer.BeginTransactionAsync(Ct);
        Assert.True(second.Work.Identity.Epoch > first.Work.Identity.Epoch);
    }

    [Fact]
    public async Task An_abandoned_commit_continues_and_cannot_be_aborted()
    {
        var producer = NewProducer();
        var transaction = await WriteAsync(producer, "a", "b");
        using var impatience = new CancellationTokenSource();
        Proxy.Plan(ApiKey.EndTxn, Fault.HoldResponse);

        var commit = transaction.CommitAsync(impatience.Token);
        await impatience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => commit);
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.AbortAsync(Ct));
        await transaction.DisposeAsync();
        var next = CommitAsync(producer, "c");
        Assert.Equal(TransactionOutcome.Unknown, transaction.Outcome);
        Proxy.ReleaseHeldResponses();
        await next;

        Assert.Equal(TransactionOutcome.Committed, transaction.Outcome);
        Assert.Equal("a b c", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_fenced_producer_gets_an_error_and_does_not_disturb_its_successor()
    {
        var zombie = NewProducer();
        var left = await WriteAsync(zombie, "x", "y");
        var successors = await WriteAsync(NewProducer(), "a", "b");

        await Assert.ThrowsAsync<RaftLogException>(async () => await left.SendAsync(Name, "k", "z", ct: Ct));
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => left.CommitAsync(Ct));
        var again = await Assert.ThrowsAsync<RaftLogException>(async () => await zombie.BeginTransactionAsync(Ct));
        await successors.CommitAsync(Ct);

        Assert.Equal(
            (ErrorCode.ProducerFenced, true, true, TransactionOutcome.Aborted),
            (failure.ErrorCode, failure.IsFatal, again.IsFatal, left.Outcome)
        );
        Assert.Equal("a b", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_timed_out_transaction_is_aborted_and_only_protocol_v1_treats_that_as_fencing()
    {
        var producer = NewProducer(timeout: TimeSpan.FromMilliseconds(100));
        var transaction = await producer.BeginTransactionAsync(Ct);
        var delivery = await transaction.EnqueueAsync(Name, "k", "x", ct: Ct);
        await Waiting.UntilAsync(() => delivery.IsCompleted);
        Assert.Equal("", await ReadSettledAsync());

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => transaction.CommitAsync(Ct));

        Assert.Equal((TransactionOutcome.Aborted, !IsV2), (transaction.Outcome, failure.IsFatal));
        if (IsV2)
            Assert.True(
                (await producer.BeginTransactionAsync(Ct)).Work.Identity.Epoch > transaction.Work.Identity.Epoch
            );
    }

    [Fact]
    public async Task Disposing_a_producer_aborts_what_is_open()
    {
        var producer = NewProducer();
        var transaction = await WriteAsync(producer, "x", "y");

        await producer.DisposeAsync();

        Assert.Equal("", await ReadSettledAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await producer.BeginTransactionAsync(Ct));
    }

    [Fact]
    public async Task API_misuse_is_reported()
    {
        var producer = NewProducer();
        var ended = await WriteAsync(producer);
        await ended.CommitAsync(Ct);

        var outside = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await producer.SendAsync(Name, "k", "x", ct: Ct)
        );
        var late = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await ended.EnqueueAsync(Name, "k", "x", ct: Ct)
        );
        var plain = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await Client.CreateProducer<string, string>().BeginTransactionAsync(Ct)
        );
        var slow = await Assert.ThrowsAsync<RaftLogException>(() =>
            NewProducer(TimeSpan.FromDays(1)).InitTransactionsAsync(Ct)
        );

        Assert.Contains("BeginTransactionAsync", outside.Message, StringComparison.Ordinal);
        Assert.Contains("has ended", late.Message, StringComparison.Ordinal);
        Assert.Contains("TransactionalId", plain.Message, StringComparison.Ordinal);
        Assert.Contains("transaction.max.timeout.ms", slow.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_admin_finds_the_transaction_that_keeps_readers_waiting()
    {
        await using var transaction = await WriteAsync(NewProducer(), "a");

        var producers = await Client.Admin.DescribeProducersAsync(Name, Ct);
        var open = Assert.Single(producers[0]);
        var listed = await Client.Admin.ListTransactionsAsync(Ct).SingleAsync(t => t.ProducerId == open.ProducerId, Ct);
        var described = await Client.Admin.DescribeTransactionAsync(listed.TransactionalId, Ct);

        Assert.Equal((0, 0, 0), (open.TransactionStartOffset, open.LastSequence, producers[1].Count));
        Assert.Equal(
            (Name, "Ongoing", TimeSpan.FromMinutes(5), open.ProducerEpoch),
            (described.TransactionalId, listed.State, described.Timeout, described.ProducerEpoch)
        );
        Assert.Equal([new TopicPartition(Name, 0)], described.Partitions);
        Assert.NotNull(described.StartedAt);
        Assert.Equal(
            ErrorCode.TransactionalIdNotFound,
            (
                await Assert.ThrowsAsync<RaftLogException>(() => Client.Admin.DescribeTransactionAsync("nobody", Ct))
            ).ErrorCode
        );
    }
}

public class TransactionTestsV1OnRaftLog(RaftLogBroker broker)
    : TransactionTests(broker, isV2: false),
        IClassFixture<RaftLogBroker>;

public class TransactionTestsV2OnRaftLog(RaftLogBroker broker)
    : TransactionTests(broker, isV2: true),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TransactionTestsV1OnKafka(KafkaBroker broker) : TransactionTests(broker, isV2: false);

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TransactionTestsV2OnKafka(KafkaBroker broker) : TransactionTests(broker, isV2: true);

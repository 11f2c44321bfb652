using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Transactions;

/// <summary>
/// Consume, transform, produce. The input has the records a, b and c, and each comes in a batch of its own.
/// </summary>
public abstract class TransactionOffsetTests(BrokerUnderTest broker, bool isV2) : TransactionTestBase(broker, isV2)
{
    private string Input => $"{Name}-in";

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await Client.Admin.CreateTopicAsync(new(Input) { Partitions = 1 }, ct: Ct);
        await using var producer = Client.CreateProducer<string, string>(new() { Linger = TimeSpan.Zero });
        foreach (var value in "abc")
            await producer.SendAsync(Input, "k", $"{value}", ct: Ct);
    }

    [Fact]
    public async Task A_batch_is_redelivered_until_a_transaction_commits_its_offsets()
    {
        var producer = NewProducer();
        await using var batches = NewConsumer().ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);

        await NextAsync(batches, "a");
        await (await CopyAsync(producer, await NextAsync(batches, "a"))).AbortAsync(Ct);
        await (await CopyAsync(producer, await NextAsync(batches, "a"))).CommitAsync(Ct);
        var both = await CopyAsync(producer, await NextAsync(batches, "b"));
        await both.SendOffsetsAsync(await NextAsync(batches, "c"), Ct);
        await both.AbortAsync(Ct);
        await Assert.ThrowsAsync<RaftLogException>(() => CopyAsync(producer, batches.Current));
        await (await CopyAsync(producer, await NextAsync(batches, "b"))).AbortAsync(Ct);
        await (await CopyAsync(producer, batches.Current)).CommitAsync(Ct);
        await Assert.ThrowsAsync<InvalidOperationException>(() => CopyAsync(producer, batches.Current));

        await NextAsync(batches, "c");
        Assert.Equal("a b", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_batch_from_an_auto_committing_consumer_is_rejected()
    {
        var batch = await FirstAsync(NewConsumer(AckMode.OnNext));

        var rejection = await Assert.ThrowsAsync<InvalidOperationException>(() => CopyAsync(NewProducer(), batch));

        Assert.Contains("Set its AckMode to Transactional", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Closing_a_consumer_does_not_rewind_committed_offsets()
    {
        await using (var consumer = NewConsumer())
        {
            await (await CopyAsync(NewProducer(), await FirstAsync(consumer))).CommitAsync(Ct);
            await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                await consumer.ReadAsync(Ct).FirstAsync(Ct)
            );
        }

        Assert.Equal("b", (await FirstAsync(NewConsumer()))[0].Value);
    }

    [Fact]
    public async Task A_consumer_that_starts_at_the_log_end_commits_its_start_offset()
    {
        var consumer = Client.CreateConsumer<string, string>(
            new()
            {
                GroupId = Name,
                Topics = [Input],
                AckMode = AckMode.Transactional,
                StartAt = Position.End,
                CommitInterval = TimeSpan.FromHours(1),
            }
        );
        var reading = FirstAsync(consumer);

        await Waiting.UntilAsync(async () => (await Client.Admin.ListGroupOffsetsAsync(Name, Ct)).Values.Contains(3));
        await Client.CreateProducer<string, string>().SendAsync(Input, "k", "d", ct: Ct);

        Assert.Equal("d", (await reading)[0].Value);
    }

    [Fact]
    public async Task The_batch_of_a_failed_first_transaction_is_redelivered()
    {
        await using var batches = NewConsumer().ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
        var batch = await NextAsync(batches, "a");
        await using (var transaction = await NewProducer().BeginTransactionAsync(Ct))
        {
            await Assert.ThrowsAsync<RaftLogException>(async () =>
                await transaction.SendAsync(Name, "k", new string('z', RecordBytesMax), ct: Ct)
            );
            await Assert.ThrowsAsync<RaftLogException>(() => transaction.SendOffsetsAsync(batch, Ct));
        }

        await NextAsync(batches, "a");
    }

    [Theory]
    [InlineData(true, "b")]
    [InlineData(false, "a")]
    public async Task The_next_owner_of_a_partition_waits_for_the_transaction_of_the_last(bool commits, string next)
    {
        var consumer = NewConsumer();
        var transaction = await CopyAsync(NewProducer(), await FirstAsync(consumer));
        await consumer.DisposeAsync();
        var asked = Proxy.Requests[ApiKey.OffsetFetch];

        var reading = FirstAsync(NewConsumer());
        await Waiting.UntilAsync(() => reading.IsCompleted || Proxy.Requests[ApiKey.OffsetFetch] > asked + 1);
        Assert.False(reading.IsCompleted);
        await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));

        Assert.Equal(next, (await reading)[0].Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_consumer_that_has_lost_its_partition_commits_nothing(bool knowsIt)
    {
        var consumer = Client.CreateConsumer<string, string>(
            new()
            {
                GroupId = Name,
                Topics = [Input],
                AckMode = AckMode.Transactional,
                AlterGroup = static group => group with { IsClassic = true, SessionTimeout = TimeSpan.FromSeconds(1) },
            }
        );
        var batch = await FirstAsync(consumer);
        await (knowsIt ? consumer.DisposeAsync().AsTask() : consumer.AbandonAsync());
        await Waiting.UntilAsync(async () => (await Client.Admin.DescribeGroupAsync(Name, Ct)).Members.Count == 0);
        var transaction = await WriteAsync(NewProducer(), "x");

        await Assert.ThrowsAsync<RaftLogException>(() => transaction.SendOffsetsAsync(batch, Ct));
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => transaction.CommitAsync(Ct));

        Assert.Equal((ErrorCode.UnknownMemberId, false), (failure.ErrorCode, failure.IsFatal));
        Assert.Equal("", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_consumer_resolves_an_unknown_commit_outcome_from_its_group_offsets()
    {
        var consumer = NewConsumer();
        var transaction = await CopyAsync(NewProducer(), await FirstAsync(consumer));
        Proxy.Plan(ApiKey.EndTxn, Fault.HoldResponse);
        var commit = transaction.CommitAsync(Ct);
        Assert.Equal("a", await ReadSettledAsync());

        await NewProducer().InitTransactionsAsync(Ct);
        Proxy.DisconnectAll();

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => commit);
        Assert.Equal((true, TransactionOutcome.Unknown), (failure.IsFatal, transaction.Outcome));
        await (await CopyAsync(NewProducer(), await FirstAsync(consumer))).CommitAsync(Ct);
        Assert.Equal("a b", await ReadSettledAsync());
    }

    private static async Task<ConsumedBatch<string, string>> FirstAsync(Consumer<string, string> consumer) =>
        await consumer.ReadBatchesAsync(Ct).FirstAsync(Ct);

    private static async Task<ConsumedBatch<string, string>> NextAsync(
        IAsyncEnumerator<ConsumedBatch<string, string>> batches,
        string expected
    )
    {
        await batches.MoveNextAsync();
        Assert.Equal(expected, Assert.Single(batches.Current).Value);
        return batches.Current;
    }

    /// <summary>Uses the classic group protocol with transaction protocol v1.</summary>
    private Consumer<string, string> NewConsumer(AckMode mode = AckMode.Transactional) =>
        Client.CreateConsumer<string, string>(
            new()
            {
                GroupId = Name,
                Topics = [Input],
                AckMode = mode,
                PartitionBytesMax = 1,
                FetchWaitMax = TimeSpan.FromMilliseconds(20),
                AlterGroup = group => group with { IsClassic = !IsV2 },
            }
        );

    private async Task<Transaction<string, string>> CopyAsync(
        Producer<string, string> producer,
        ConsumedBatch<string, string> batch
    )
    {
        var transaction = await WriteAsync(producer, batch[0].Value!); // no tombstone
        try
        {
            await transaction.SendOffsetsAsync(batch, Ct);
            return transaction;
        }
        catch
        {
            await transaction.DisposeAsync();
            throw;
        }
    }
}

public class TransactionOffsetTestsV1OnRaftLog(RaftLogBroker broker)
    : TransactionOffsetTests(broker, isV2: false),
        IClassFixture<RaftLogBroker>;

public class TransactionOffsetTestsV2OnRaftLog(RaftLogBroker broker)
    : TransactionOffsetTests(broker, isV2: true),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TransactionOffsetTestsV1OnKafka(KafkaBroker broker) : TransactionOffsetTests(broker, isV2: false);

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TransactionOffsetTestsV2OnKafka(KafkaBroker broker) : TransactionOffsetTests(broker, isV2: true);
